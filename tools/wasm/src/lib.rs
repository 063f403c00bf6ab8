//! The playground's requests for WebAssembly: `input(length)` returns where to write a request,
//! `answer()` answers it and returns the length of the answer, and `output()` returns where the
//! answer is.

use std::sync::{Mutex, PoisonError};

static REQUEST: Mutex<Vec<u8>> = Mutex::new(Vec::new());
static RESPONSE: Mutex<Vec<u8>> = Mutex::new(Vec::new());

/// Reserves memory for a request and returns its address.
#[unsafe(no_mangle)]
pub extern "C" fn input(length: usize) -> *mut u8 {
    let mut request = REQUEST.lock().unwrap_or_else(PoisonError::into_inner);
    *request = vec![0; length];
    request.as_mut_ptr()
}

/// Answers the request in memory. Returns the length of the answer.
#[unsafe(no_mangle)]
pub extern "C" fn answer() -> usize {
    let request = std::mem::take(&mut *REQUEST.lock().unwrap_or_else(PoisonError::into_inner));
    let mut answer = RESPONSE.lock().unwrap_or_else(PoisonError::into_inner);
    *answer = edgelag_teach::playground::handle_request(&request);
    answer.len()
}

/// The address of the answer.
#[unsafe(no_mangle)]
pub extern "C" fn output() -> *const u8 {
    RESPONSE
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .as_ptr()
}
