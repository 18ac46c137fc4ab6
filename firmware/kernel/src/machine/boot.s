# The PVH note. With it, QEMU enters the image in 32-bit protected mode, with paging and interrupts off.
.pushsection .note.pvh, "a", @note
    .balign 4
    .long 4, 4, 18                  # sizes of name and value, XEN_ELFNOTE_PHYS32_ENTRY
    .asciz "Xen"
    .long entry32
.popsection

.set PRESENT_WRITABLE, 3

.pushsection .boot, "ax"
.code32
.global entry32
entry32:
    # Maps each page of the image to itself, except for the guard.
    mov $image_start, %eax
1:  cmp $stack_guard, %eax
    je 2f
    mov %eax, %ecx
    shr $12, %ecx
    lea PRESENT_WRITABLE(%eax), %edx
    mov %edx, page_table(, %ecx, 8)
2:  add $4096, %eax
    cmp $image_end, %eax
    jb 1b
    movl $page_table + PRESENT_WRITABLE, page_directory
    movl $page_directory + PRESENT_WRITABLE, page_directory_pointers
    movl $page_directory_pointers + PRESENT_WRITABLE, page_map
    mov $page_map, %eax
    mov %eax, %cr3

    mov $1 << 5, %eax               # PAE. Without OSFXSR and OSXSAVE, SSE and AVX instructions fault.
    mov %eax, %cr4
    mov $0xc0000080, %ecx           # EFER
    rdmsr
    or $1 << 8, %eax                # long mode
    wrmsr
    mov %cr0, %eax
    or $1 << 31 | 0xe, %eax         # paging. With MP, EM and TS, x87 and MMX instructions fault.
    mov %eax, %cr0
    lgdt gdt_pointer
    ljmp ${CODE_SELECTOR}, $entry64
.code64
.popsection

.pushsection .text
entry64:
    xor %eax, %eax
    mov %eax, %ds
    mov %eax, %es
    mov %eax, %ss
    # Paints the stack, for the high-water mark.
    mov $stack_bottom, %edi
    mov $stack_top, %ecx
    sub %edi, %ecx
    mov ${PAINT}, %al
    cld
    rep stosb
    mov $stack_top, %esp
    call {start}

# One entry for each exception, which passes its vector and the address of the last page fault.
.balign {ENTRY_SIZE}
.global exception_entries
exception_entries:
.set vector, 0
.rept {EXCEPTIONS}
    mov $vector, %edi
    jmp 1f
    .balign {ENTRY_SIZE}
    .set vector, vector + 1
.endr
1:  mov %cr2, %rsi
    and $-16, %rsp
    call {exception}
.popsection

.pushsection .data
.balign 8
gdt:
    .quad 0
    .quad 0x00209a0000000000        # 64-bit code
.global tss_descriptor
tss_descriptor:
    .quad 0, 0
gdt_pointer:
    .word gdt_pointer - gdt - 1
    .long gdt

# The task state segment. Only the first entry of its interrupt stack table is used.
.global tss
tss:
    .skip 36
    .quad fault_stack_top
    .skip {TSS_SIZE} - 44
.popsection

.pushsection .bss
.balign 4096
page_map: .skip 4096
page_directory_pointers: .skip 4096
page_directory: .skip 4096
page_table: .skip 4096
.popsection
