//! A minimal `wasm-bindgen` stub that lets `plotters` compile. See `../web-sys/lib.rs` for the
//! rationale.

pub trait JsCast: Sized {
    fn dyn_into<T>(self) -> Result<T, Self> {
        Err(self)
    }
}
