// The player moves the TTL: fewer cats, more readers who wait.

function playKeep(scene) {
  let [chart, readers] = [];
  const paint = () => {
    chart.clear();
    readers.paint({ showsWaiting: true });
    chart.line(eachSecond((time) => shareOfDogs(time, player.ttl)));
  };
  scene.onLayout(() => {
    chart = new Chart();
    readers = new Readers(chart, player.ttl);
    readers.seat();
    paint();
  });
  const ask = () => {
    readers.ask(player.ttl);
    readers.seat();
    stopMotion();
    eachFrame((elapsed) => {
      const isMoving = readers.move(elapsed);
      paint();
      return isMoving;
    });
  };
  scene.listen(window, "simulated", ask);
  ttlSlider((ttl) => {
    const price =
      ttl === 0 ? "Everybody waits for Paris." : `1 reader in ${Math.round(1 / shareWaiting(ttl))} waits for Paris.`;
    say(
      ttl === 0 ? "Cities remember nothing." : `Cities remember for ${counted(ttl, "second")}.`,
      glyph("wait"),
      ` ${price}`,
    );
    describeChart(`Everybody sees the dog after ${counted(ttl, "second")}.`);
    ask();
    simulation.follow();
    return `${counted(ttl, "second")}. ${price}`;
  });
  offer(nextButton("Why the cats?", "why"));
}
