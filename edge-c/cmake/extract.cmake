# A script that copies the library's own object from ARCHIVE to the archive COPY. It needs AR, and for firmware OBJCOPY.
#
# Rust's archive also defines memcpy(), sqrt(), __udivdi3() and the like, and is linked before libc and libgcc. It would
# replace their functions in the whole program, including those that an SDK keeps in RAM for use while the flash is busy.
execute_process(COMMAND "${AR}" t "${ARCHIVE}" OUTPUT_VARIABLE members COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCH "kafka_(edge|sensor)_c[^\r\n]*\\.o" object "${members}")
execute_process(COMMAND "${AR}" x "${ARCHIVE}" "${object}" COMMAND_ERROR_IS_FATAL ANY)
if(OBJCOPY)
    # Nothing unwinds, and Zephyr's linker script for RISC-V has no place for .eh_frame. GCC's objects for firmware lack
    # .note.GNU-stack, and its linker warns of an executable stack if only some objects have that.
    execute_process(COMMAND "${OBJCOPY}" --remove-section=.eh_frame --remove-section=.note.GNU-stack "${object}"
        COMMAND_ERROR_IS_FATAL ANY)
endif()
file(REMOVE "${COPY}")
execute_process(COMMAND "${AR}" rcs "${COPY}" "${object}" COMMAND_ERROR_IS_FATAL ANY)
file(REMOVE "${object}")
