//! Charts hold for any data.
