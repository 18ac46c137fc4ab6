//! Connections: a session with buffers and a transport. Programs find the public items in [`session`](crate::session).

// Only `io` moves bytes. The other parts decide what to write, and read what has arrived:
// - The state: `buffered`, with its `buffer`s. `own` has the APIs that Kafka lacks.
// - Requests: `submit` and `upload` encode them, `numbering` gives the first its id, and `window` limits their bytes.
// - Responses: `sent` identifies one, and `steps` and `cursor` read one in chunks.
// - Exchanges of several requests: `negotiate` and `login`.
// - The calls for one partition, such as `produce`: `calls`.

mod buffer;
mod buffered;
mod calls;
mod cursor;
pub mod io;
mod login;
mod negotiate;
mod numbering;
mod own;
mod sent;
mod steps;
mod submit;
mod upload;
mod window;

pub use buffered::BufferedSession;
pub use calls::Leader;
pub use login::{Accepted, Refusal};
pub use sent::Sent;
use steps::{Progress, Turn};
use submit::Encoded;
