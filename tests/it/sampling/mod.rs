//! Weighted samples of large traffic: beside full runs, beside formulas, and what they refuse.

mod memory;
mod observers;
mod weights;
