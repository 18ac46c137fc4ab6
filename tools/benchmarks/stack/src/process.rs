//! Runs code for `x86_64-unknown-none` as a process of Linux, on a stack whose use it measures.

use core::arch::{asm, global_asm};
use core::fmt;
use core::hint::black_box;
use embedded_io::{ErrorKind, ErrorType, Read, Write};

const STACK_LEN: usize = 1 << 20;
/// The value of the bytes that no job has written.
const PAINT: u8 = 0xa5;

#[repr(align(16))]
struct Stack(#[expect(dead_code, reason = "only its address is used")] [u8; STACK_LEN]);

static mut STACK: Stack = Stack([0; STACK_LEN]);

global_asm!(
    ".globl _start",
    "_start: lea rsp, [rip + {stack} + {len}]",
    "call {start}",
    stack = sym STACK,
    len = const STACK_LEN,
    start = sym start,
);

extern "C" fn start() -> ! {
    exit(usize::from(!crate::run()))
}

/// Runs `job`, and returns the number of bytes of stack that it has reached.
pub fn measure(job: &mut dyn FnMut()) -> usize {
    let bottom = (&raw mut STACK).cast::<u8>();
    let free: usize;
    // SAFETY: This writes only below the stack pointer, where this target keeps nothing, since it has no red zone.
    unsafe {
        asm!(
            "mov rcx, rsp",
            "sub rcx, rdi",
            "mov rdx, rcx",
            "rep stosb",
            inout("rdi") bottom => _,
            in("al") PAINT,
            out("rcx") _,
            out("rdx") free,
        );
    }
    // If the job were inlined, its frame would be above the painted bytes.
    black_box(job)();
    // SAFETY: The bytes are within `STACK`, and have been painted.
    let is_unused = |index: &usize| unsafe { bottom.add(*index).read_volatile() } == PAINT;
    free - (0..free).take_while(is_unused).count()
}

/// A file descriptor that the process has inherited.
#[derive(Clone, Copy)]
pub struct File(pub usize);

pub const STDOUT: File = File(1);
pub const STDERR: File = File(2);

impl ErrorType for File {
    type Error = ErrorKind;
}

impl Read for File {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        // SAFETY: `read` writes only to this slice.
        unsafe { system_call(0, self.0, buffer.as_mut_ptr(), buffer.len()) }
    }
}

impl Write for File {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        // SAFETY: `write` only reads this slice.
        unsafe { system_call(1, self.0, bytes.as_ptr(), bytes.len()) }
    }

    fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}

impl File {
    pub fn print(mut self, text: fmt::Arguments<'_>) {
        if writeln!(self, "{text}").is_err() {
            exit(1);
        }
    }
}

fn exit(status: usize) -> ! {
    loop {
        // SAFETY: `exit` uses no memory.
        _ = unsafe { system_call(60, status, core::ptr::null(), 0) };
    }
}

/// Makes the system call `number`.
///
/// # Safety
/// The call has to be allowed to use the `len` bytes at `bytes`.
unsafe fn system_call(
    number: isize,
    first: usize,
    bytes: *const u8,
    len: usize,
) -> Result<usize, ErrorKind> {
    let result: isize;
    // SAFETY: The caller vouches for the memory, and Linux changes only these registers.
    unsafe {
        asm!(
            "syscall",
            inout("rax") number => result,
            in("rdi") first,
            in("rsi") bytes,
            in("rdx") len,
            out("rcx") _,
            out("r11") _,
        );
    }
    usize::try_from(result).map_err(|_| ErrorKind::Other)
}

#[panic_handler]
fn panic(info: &core::panic::PanicInfo<'_>) -> ! {
    STDERR.print(format_args!("{info}"));
    exit(1)
}
