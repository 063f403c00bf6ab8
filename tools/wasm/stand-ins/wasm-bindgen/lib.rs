//! Just enough of wasm-bindgen for plotters to compile. `../web-sys/lib.rs` says why.

pub trait JsCast: Sized {
    fn dyn_into<T>(self) -> Result<T, Self> {
        Err(self)
    }
}
