//! `why`: its explanations of stale reads, and the stated effect of the changes that it suggests.

mod command;
mod elsewhere;
mod inputs;
mod known;
mod reasons;
mod remedies;
mod typical;
