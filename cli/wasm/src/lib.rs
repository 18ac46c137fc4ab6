//! The decoder of the site. `cli/src/site/decode.js` calls these functions.
//!
//! The page writes its input to the memory that [`input`] returns, calls one of the functions that answer, and reads the
//! answer, which is HTML, from [`output`].

use kafka_codec_cli::viewer::{Kind, Question, Viewer};
use std::sync::{Mutex, MutexGuard, PoisonError};

struct State {
    viewer: Viewer,
    input: Vec<u8>,
    output: String,
}

static STATE: Mutex<State> =
    Mutex::new(State { viewer: Viewer::new(), input: Vec::new(), output: String::new() });

fn state() -> MutexGuard<'static, State> {
    STATE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the address of memory for `len` bytes of input.
#[unsafe(no_mangle)]
pub extern "C" fn input(len: usize) -> *mut u8 {
    let mut state = state();
    state.input = vec![0; len];
    state.input.as_mut_ptr()
}

/// Returns the address of the last answer.
#[unsafe(no_mangle)]
pub extern "C" fn output() -> *const u8 {
    state().output.as_ptr()
}

/// Returns the size of the last answer in bytes.
#[unsafe(no_mangle)]
pub extern "C" fn output_len() -> usize {
    state().output.len()
}

/// Decodes a pasted text. Returns `false` if it does not stand for bytes. The answer then says why, and is not HTML.
///
/// The input begins with the API of a response, which has `api_len` bytes. `kind` is 0 for a request, 1 for a response and 2
/// for records.
#[unsafe(no_mangle)]
pub extern "C" fn text(kind: u32, api_len: usize, version: i32, longest: usize) -> bool {
    let state = &mut *state();
    let (question, text) = question(&state.input, kind, api_len, version, longest);
    let answer = state.viewer.text(question, &String::from_utf8_lossy(text));
    let is_readable = answer.is_ok();
    state.output = answer.unwrap_or_else(|error| error);
    is_readable
}

/// Decodes a file. The arguments and the input are those of [`text`]. Returns `true` for a capture. The answer is then the
/// text that [`Viewer::capture`] returns, and not HTML.
#[unsafe(no_mangle)]
pub extern "C" fn file(kind: u32, api_len: usize, version: i32, longest: usize) -> bool {
    let state = &mut *state();
    let (question, bytes) = question(&state.input, kind, api_len, version, longest);
    let capture = state.viewer.capture(bytes).map(str::to_owned);
    let is_capture = capture.is_some();
    state.output = capture.unwrap_or_else(|| state.viewer.file(question, bytes));
    is_capture
}

/// Decodes a message of the last capture.
#[unsafe(no_mangle)]
pub extern "C" fn message(index: usize, longest: usize) {
    let state = &mut *state();
    state.output = state.viewer.message(index, longest);
}

fn question(
    input: &[u8],
    kind: u32,
    api_len: usize,
    version: i32,
    longest: usize,
) -> (Question<'_>, &[u8]) {
    let (api, rest) = input.split_at_checked(api_len).unwrap_or((&[], input));
    let kind = match kind {
        0 => Kind::Request,
        1 => Kind::Response,
        _ => Kind::Records,
    };
    let (api, version) = (str::from_utf8(api).unwrap_or_default(), i16::try_from(version).ok());
    (Question { kind, api, version, longest }, rest)
}
