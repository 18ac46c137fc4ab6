//! Measures only this codec. The program in `peers/` also measures others.

fn main() -> std::process::ExitCode {
    kafka_codec_benches::main(|_| Vec::new(), Vec::new)
}
