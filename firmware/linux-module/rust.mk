# The rule for rust.o, into which Cargo compiles a crate, its dependencies and `core`, with the mitigations that the kernel's
# configuration has. The kernel itself needs no support for Rust.
#
# Set `rust-crate` to the name of the static library whose Cargo.toml is beside your Kbuild, include this file, and add rust.o to the
# module's objects. The crate's release profile needs `lto = true` and `codegen-units = 1`, which leave one object.

# The target has no red zone, x87 or SSE, and has the kernel's code model. `make clean` reads no configuration.
rust-target := x86_64-unknown-none
ifneq ($(CONFIG_CC_VERSION_TEXT),)
ifndef CONFIG_X86_64
$(error rust.mk has the compiler's options only for x86-64)
endif
endif

# The module loader refuses relocations that need a global offset table.
rust-flags-y := -Crelocation-model=static -Zplt=yes
# The kernel aligns its stacks to 8 bytes, while the target assumes 16.
rust-flags-y += -Zllvm-module-flag=override-stack-alignment:u32:8:error
# objtool cannot follow LLVM's jump tables.
rust-flags-y += -Cjump-tables=no
# The loader would keep each function's section apart, and list it in sysfs.
rust-flags-y += -Zfunction-sections=no
rust-flags-$(CONFIG_X86_KERNEL_IBT) += -Zcf-protection=branch
# Before Linux 6.9, these two options have shorter names.
rust-flags-$(or $(CONFIG_MITIGATION_RETPOLINE),$(CONFIG_RETPOLINE)) += -Zretpoline-external-thunk -Zindirect-branch-cs-prefix
rust-flags-$(or $(CONFIG_MITIGATION_RETHUNK),$(CONFIG_RETHUNK)) += -Zfunction-return=thunk-extern
rust-flags-$(CONFIG_CALL_PADDING) += -Zpatchable-function-entry=$(CONFIG_FUNCTION_PADDING_BYTES),$(CONFIG_FUNCTION_PADDING_BYTES)
rust-flags-$(CONFIG_FRAME_POINTER) += -Cforce-frame-pointers=yes

rust-dir := $(dir $(realpath $(src)/Kbuild))
rust-build := $(abspath $(or $(CARGO_TARGET_DIR),$(obj)/target))
rust-library := $(rust-build)/$(rust-target)/release/lib$(rust-crate).a

# RUSTC_BOOTSTRAP allows the options with -Z on a stable compiler, as in the kernel's own build. The library's other objects are the
# compiler's builtins. Without them, the module uses the kernel's memcpy, and modpost refuses arithmetic in floating point.
quiet_cmd_cargo = CARGO   $@
      cmd_cargo = (cd $(rust-dir) && RUSTC_BOOTSTRAP=1 RUSTFLAGS='$(rust-flags-y)' \
		cargo build --quiet --locked --release --target $(rust-target) --target-dir $(rust-build) -Zbuild-std=core); \
	object=$$($(AR) t $(rust-library) | grep '^$(rust-crate)-'); \
	$(AR) p $(rust-library) "$$object" >$@ $(cmd_objtool)

# Only Cargo knows the sources, so it always runs. The plus sign lets it share the job slots of make.
targets += rust.o
$(obj)/rust.o: FORCE
	+$(call cmd_and_savecmd,cargo)

# Functions that only Rust calls have no header.
ccflags-y += -Wno-missing-prototypes -Wno-missing-declarations
