//! Runs an image in Unicorn, and counts its instructions.

use crate::board::Board;
use crate::interface::call;
use object::{Object, ObjectSection, ObjectSegment};
use std::collections::BTreeMap;
use std::path::Path;
use unicorn_engine::{Arch, ArmCpuModel, Mode, Prot, RegisterARM, Unicorn, uc_error};

/// The size of the memory at address 0, which has the image.
const CODE_LEN: u64 = 1 << 20;
/// The RAM has the input at its start, and the stack at its end.
const RAM: u64 = 0x2000_0000;
const RAM_LEN: u64 = 1 << 20;
/// The number of blocks after which an image counts as hanging.
const MAX_BLOCKS: u64 = 100_000_000;
/// The number of the exception that `svc` raises.
const SVC: u32 = 2;

/// The number of instructions that each function has run.
pub(crate) type Profile = BTreeMap<String, u64>;

/// A program for one processor.
pub(crate) struct Image {
    elf: Vec<u8>,
    model: ArmCpuModel,
}

/// The state of one run.
struct Run<'b> {
    board: &'b mut Board,
    is_counting: bool,
    has_succeeded: bool,
    blocks_left: u64,
    /// The number of times that each block of instructions has run, by its address and size.
    blocks: BTreeMap<(u64, u32), u64>,
}

impl Image {
    pub(crate) fn load(path: &Path, model: ArmCpuModel) -> Self {
        let elf = std::fs::read(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        Self { elf, model }
    }

    /// Returns the size of the code and constants in bytes, without the code that only loads a program's data.
    pub(crate) fn flash(&self) -> u64 {
        let elf = object::File::parse(&*self.elf).expect("the image is an ELF file");
        let sections = elf.sections().filter(|section| section.address() != 0);
        let sections = sections.filter(|section| section.name() != Ok(".setup"));
        sections.filter_map(|section| section.file_range()).map(|(_, size)| size).sum()
    }

    /// Runs the image from a reset to its end, and adds the counted instructions to the board's profile.
    ///
    /// # Panics
    /// If the image fails, faults or hangs.
    pub(crate) fn run(&self, board: &mut Board) {
        board.connect();
        self.emulate(board).expect("the image has no fault");
    }

    fn emulate(&self, board: &mut Board) -> Result<(), uc_error> {
        let elf = object::File::parse(&*self.elf).expect("the image is an ELF file");
        let input = board.ram.clone();
        let run = Run {
            board,
            is_counting: false,
            has_succeeded: false,
            blocks_left: MAX_BLOCKS,
            blocks: BTreeMap::new(),
        };
        // `Mode::MCLASS` would make Unicorn emulate a Cortex-M33, whatever the model.
        let mut cpu = Unicorn::new_with_data(Arch::ARM, Mode::THUMB, run)?;
        cpu.ctl_set_cpu_model(self.model as i32)?;
        cpu.mem_map(0, CODE_LEN, Prot::ALL)?;
        cpu.mem_map(RAM, RAM_LEN, Prot::READ | Prot::WRITE)?;
        for segment in elf.segments() {
            cpu.mem_write(segment.address(), segment.data().expect("the file is complete"))?;
        }
        cpu.mem_write(RAM, &input)?;
        cpu.reg_write(RegisterARM::R0, RAM)?;
        cpu.reg_write(RegisterARM::R1, input.len() as u64)?;
        cpu.reg_write(RegisterARM::SP, RAM + RAM_LEN)?;
        cpu.add_block_hook(0, CODE_LEN, |cpu, address, size| {
            let run = cpu.get_data_mut();
            run.blocks_left = run.blocks_left.checked_sub(1).expect("the image does not hang");
            if run.is_counting {
                *run.blocks.entry((address, size)).or_default() += 1;
            }
        })?;
        cpu.add_intr_hook(|cpu, exception| {
            assert_eq!(exception, SVC, "the image has a fault");
            serve(cpu).expect("the image passes valid memory");
        })?;
        cpu.emu_start(elf.entry(), 0, 0, 0)?;
        assert!(cpu.get_data().has_succeeded, "the image has failed");

        cpu.get_data_mut().board.ram = cpu.mem_read_as_vec(RAM, input.len())?;
        let symbols = elf.symbol_map();
        for ((address, size), times) in std::mem::take(&mut cpu.get_data_mut().blocks) {
            let count = times * instructions(&cpu.mem_read_as_vec(address, size as usize)?);
            // The symbols of Thumb functions have their lowest bit set.
            let symbol = symbols.get(address | 1).map_or("?", |symbol| symbol.name());
            let function = format!("{:#}", rustc_demangle::demangle(symbol));
            *cpu.get_data_mut().board.profile.entry(function).or_default() += count;
        }
        Ok(())
    }
}

/// Carries out an `svc` instruction.
fn serve(cpu: &mut Unicorn<'_, Run<'_>>) -> Result<(), uc_error> {
    let service = cpu.reg_read(RegisterARM::R0)? as u32;
    let address = cpu.reg_read(RegisterARM::R1)?;
    let mut bytes = cpu.mem_read_as_vec(address, cpu.reg_read(RegisterARM::R2)? as usize)?;
    let number = cpu.reg_read(RegisterARM::R3)? as usize;
    let run = cpu.get_data_mut();
    match service {
        call::EXIT => {
            run.has_succeeded = number == 1;
            cpu.emu_stop()?;
        }
        call::COUNT => run.is_counting = number == 1,
        _ => {
            let result = run.board.serve(service, &mut bytes, number);
            cpu.mem_write(address, &bytes)?;
            cpu.reg_write(RegisterARM::R0, result as u64)?;
        }
    }
    Ok(())
}

/// Returns the number of Thumb instructions in `code`.
fn instructions(mut code: &[u8]) -> u64 {
    let mut count = 0;
    while let [_, high, ..] = code {
        code = &code[if *high >= 0xe8 { 4 } else { 2 }..];
        count += 1;
    }
    count
}
