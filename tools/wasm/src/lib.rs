//! Exposes the playground to JavaScript as a WebAssembly module.
//!
//! Messages pass through linear memory. The host writes a request to the buffer returned by
//! `input(length)`, calls `answer()` to process it and get the response length, then reads the
//! response at `output()`. The module imports `page.percent()`, which it calls as a run progresses.

use std::sync::{Mutex, PoisonError};

static REQUEST: Mutex<Vec<u8>> = Mutex::new(Vec::new());
static RESPONSE: Mutex<Vec<u8>> = Mutex::new(Vec::new());

#[link(wasm_import_module = "page")]
unsafe extern "C" {
    safe fn percent();
}

/// Allocates a request buffer of `length` bytes and returns a pointer for the host to write to.
#[unsafe(no_mangle)]
pub extern "C" fn input(length: usize) -> *mut u8 {
    let mut request = REQUEST.lock().unwrap_or_else(PoisonError::into_inner);
    *request = vec![0; length];
    request.as_mut_ptr()
}

/// Handles the buffered request and returns the response length in bytes.
#[unsafe(no_mangle)]
pub extern "C" fn answer() -> usize {
    let request = std::mem::take(&mut *REQUEST.lock().unwrap_or_else(PoisonError::into_inner));
    let mut answer = RESPONSE.lock().unwrap_or_else(PoisonError::into_inner);
    *answer = edgelag_teach::playground::handle_request(&request, &|| percent());
    answer.len()
}

/// Returns a pointer to the response, valid until the next call to `answer`.
#[unsafe(no_mangle)]
pub extern "C" fn output() -> *const u8 {
    RESPONSE
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .as_ptr()
}
