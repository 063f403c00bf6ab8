// Declares the page globals used by `page.evaluate` callbacks so that the tests type-check.

declare var answerAt: any;
declare var responsesUntil: any;
declare var responsesWithOutage: any;
declare var simulateReaderResponse: any;
declare var byId: any;
declare var CACHES: any;
declare var Chart: any;
declare var current: any;
declare var DIGITS: any;
declare var FIRST_QUESTION: any;
declare var go: any;
declare var map: any;
declare var markCities: any;
declare var ORDER: any;
declare var PARIS: any;
declare var player: any;
declare var scoreDrawing: any;
declare var Readers: any;
declare var readsPerFetch: any;
declare var selected: any;
declare var dogFraction: any;
declare var simulation: any;
declare var SPAN: any;
declare var TOKYO: any;
declare var world: any;

declare module "*/playback/world.js";
