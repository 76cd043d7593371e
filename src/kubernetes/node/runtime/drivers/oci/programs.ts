/**
 * Small programs for system calls that Node lacks. They are assembled here, so that the runtime needs no download and no compiler.
 * Each line is machine code, followed by its source.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

type Program = Readonly<Record<'x64' | 'arm64', readonly string[]>>

/** Holds a pod's namespaces. It ignores SIGCHLD, which makes the kernel reap the orphans of a shared PID namespace, and sleeps forever. */
const pause: Program = {
  x64: [
    '6a00 6a00 6a00 6a01', // push 0, 0, 0, 1: a struct sigaction with SIG_IGN
    'bf11000000', // mov edi, 17 (SIGCHLD)
    '4889e6', // mov rsi, rsp
    '31d2', // xor edx, edx
    '41ba08000000', // mov r10d, 8 (size of a signal set)
    'b80d000000', // mov eax, 13 (rt_sigaction)
    '0f05', // syscall
    'b822000000', // sleep: mov eax, 34 (pause)
    '0f05', // syscall
    'ebf7', // jmp sleep
  ],
  arm64: [
    'd2800020', // mov x0, 1 (SIG_IGN)
    'a9bf7fff', // stp xzr, xzr, [sp, -16]!
    'a9bf7fe0', // stp x0, xzr, [sp, -16]!
    'd2800220', // mov x0, 17 (SIGCHLD)
    '910003e1', // mov x1, sp
    'd2800002', // mov x2, 0
    'd2800103', // mov x3, 8 (size of a signal set)
    'd28010c8', // mov x8, 134 (rt_sigaction)
    'd4000001', // svc 0
    'd2800000', // sleep: mov x0, 0
    'd2800001', // mov x1, 0
    'd2800003', // mov x3, 0
    'd2800928', // mov x8, 73 (ppoll)
    'd4000001', // svc 0
    '17fffffb', // b sleep
  ],
}

/**
 * `idmap SOURCE TARGET < USER_NAMESPACE` binds a tree with the namespace's id mapping (mount_setattr(2)), and exits with the errno.
 * mount(8) can do that only from util-linux 2.39, and runc from 1.2.
 */
const idmap: Program = {
  x64: [
    '4889e3', // mov rbx, rsp
    'bf9cffffff', // mov edi, AT_FDCWD
    '488b7310', // mov rsi, [rbx + 16] (SOURCE)
    'ba01800000', // mov edx, OPEN_TREE_CLONE + AT_RECURSIVE
    'b8ac010000', // mov eax, 428 (open_tree)
    '0f05', // syscall
    '85c0 7841', // test eax, eax; js exit
    '89c7', // mov edi, eax
    '6a00 6a00 6a00 6800001000', // push 0, 0, 0, MOUNT_ATTR_IDMAP: a struct mount_attr with descriptor 0
    '488d742408', // lea rsi, [rsp + 8] (an empty path)
    'ba00900000', // mov edx, AT_EMPTY_PATH + AT_RECURSIVE
    '4989e2', // mov r10, rsp
    '41b820000000', // mov r8d, 32 (size of the struct)
    'b8ba010000', // mov eax, 442 (mount_setattr)
    '0f05', // syscall
    '85c0 7816', // test eax, eax; js exit
    'ba9cffffff', // mov edx, AT_FDCWD
    '4c8b5318', // mov r10, [rbx + 24] (TARGET)
    '41b804000000', // mov r8d, MOVE_MOUNT_F_EMPTY_PATH
    'b8ad010000', // mov eax, 429 (move_mount)
    '0f05', // syscall
    'f7d8 89c7', // exit: neg eax; mov edi, eax
    'b83c000000', // mov eax, 60 (exit)
    '0f05', // syscall
  ],
  arm64: [
    'a94153e1', // ldp x1, x20, [sp, 16] (SOURCE, TARGET)
    '92800c60', // mov x0, AT_FDCWD
    'd2900022', // mov x2, OPEN_TREE_CLONE + AT_RECURSIVE
    'd2803588', // mov x8, 428 (open_tree)
    'd4000001', // svc 0
    'b7f80240', // tbnz x0, 63, exit
    'aa0003f3', // mov x19, x0
    'd2a00201', // mov x1, MOUNT_ATTR_IDMAP
    'a9bf7fff', // stp xzr, xzr, [sp, -16]!
    'a9bf7fe1', // stp x1, xzr, [sp, -16]!: a struct mount_attr with descriptor 0
    '910023e1', // add x1, sp, 8 (an empty path)
    'd2920002', // mov x2, AT_EMPTY_PATH + AT_RECURSIVE
    '910003e3', // mov x3, sp
    'd2800404', // mov x4, 32 (size of the struct)
    'd2803748', // mov x8, 442 (mount_setattr)
    'd4000001', // svc 0
    'b7f800e0', // tbnz x0, 63, exit
    'aa1303e0', // mov x0, x19
    '92800c62', // mov x2, AT_FDCWD
    'aa1403e3', // mov x3, x20
    'd2800084', // mov x4, MOVE_MOUNT_F_EMPTY_PATH
    'd28035a8', // mov x8, 429 (move_mount)
    'd4000001', // svc 0
    'cb0003e0', // exit: neg x0, x0
    'd2800ba8', // mov x8, 93 (exit)
    'd4000001', // svc 0
  ],
}

/** `keyring PATH ARGS...` runs a program with a new, empty session keyring, if the kernel grants one. */
const keyring: Program = {
  x64: [
    'bf01000000', // mov edi, KEYCTL_JOIN_SESSION_KEYRING
    '31f6', // xor esi, esi (no name)
    'b8fa000000', // mov eax, 250 (keyctl)
    '0f05', // syscall
    '488b0424', // mov rax, [rsp] (argc)
    '488d54c410', // lea rdx, [rsp + rax * 8 + 16] (the environment)
    '488d742410', // lea rsi, [rsp + 16] (argv + 1)
    '488b3e', // mov rdi, [rsi]
    'b83b000000', // mov eax, 59 (execve)
    '0f05', // syscall
    'bf7f000000', // mov edi, 127
    'b83c000000', // mov eax, 60 (exit)
    '0f05', // syscall
  ],
  arm64: [
    'd2800020', // mov x0, KEYCTL_JOIN_SESSION_KEYRING
    'd2800001', // mov x1, 0 (no name)
    'd2801b68', // mov x8, 219 (keyctl)
    'd4000001', // svc 0
    'f94003e2', // ldr x2, [sp] (argc)
    '910043e1', // add x1, sp, 16 (argv + 1)
    '8b020c22', // add x2, x1, x2, lsl 3 (the environment)
    'f9400020', // ldr x0, [x1]
    'd2801ba8', // mov x8, 221 (execve)
    'd4000001', // svc 0
    'd2800fe0', // mov x0, 127
    'd2800ba8', // mov x8, 93 (exit)
    'd4000001', // svc 0
  ],
}

/** `shutdown < DIRECTORY` stops that ext4 file system without flushing its data or its journal, and exits with the errno. */
const shutdown: Program = {
  x64: [
    '6a02', // push 2 (EXT4_GOING_FLAGS_NOLOGFLUSH)
    '4889e2', // mov rdx, rsp
    '31ff', // xor edi, edi
    'be7d580480', // mov esi, 0x8004587d (EXT4_IOC_SHUTDOWN)
    'b810000000', // mov eax, 16 (ioctl)
    '0f05', // syscall
    'f7d8', // neg eax
    '89c7', // mov edi, eax
    'b83c000000', // mov eax, 60 (exit)
    '0f05', // syscall
  ],
  arm64: [
    'd2800040', // mov x0, 2 (EXT4_GOING_FLAGS_NOLOGFLUSH)
    'a9bf7fe0', // stp x0, xzr, [sp, -16]!
    '910003e2', // mov x2, sp
    'd2800000', // mov x0, 0
    'd28b0fa1', // mov x1, 0x587d
    'f2b00081', // movk x1, 0x8004, lsl 16 (EXT4_IOC_SHUTDOWN)
    'd28003a8', // mov x8, 29 (ioctl)
    'd4000001', // svc 0
    'cb0003e0', // neg x0, x0
    'd2800ba8', // mov x8, 93 (exit)
    'd4000001', // svc 0
  ],
}

const programs = { pause, idmap, keyring, shutdown }

/** Writes a program for this machine into a directory, and returns its path. */
export function installProgram(directory: string, name: keyof typeof programs): string {
  const path = join(directory, name)
  mkdirSync(directory, { recursive: true })
  writeFileSync(path, programFile(name), { mode: 0o755 })
  return path
}

const bytesOf = (instructions: readonly string[]): Buffer => Buffer.from(instructions.join('').replaceAll(' ', ''), 'hex')

/** A static executable with one loadable segment. The field names are those of elf(5). */
export function programFile(name: keyof typeof programs): Buffer {
  const { x64, arm64 } = programs[name]
  const [machine, code] = process.arch === 'x64' ? [62, bytesOf(x64)] : [183, bytesOf(arm64).swap32()]
  const address = 0x40_0000
  const headers = Buffer.alloc(64 + 56)
  headers.write('\x7fELF\x02\x01\x01', 'latin1') // 64 bits, little-endian, version 1
  headers.writeUInt16LE(2, 16) // e_type: ET_EXEC
  headers.writeUInt16LE(machine, 18) // e_machine
  headers.writeUInt32LE(1, 20) // e_version
  headers.writeUInt32LE(address + headers.length, 24) // e_entry
  headers.writeUInt32LE(64, 32) // e_phoff
  headers.writeUInt16LE(64, 52) // e_ehsize
  headers.writeUInt16LE(56, 54) // e_phentsize
  headers.writeUInt16LE(1, 56) // e_phnum
  headers.writeUInt32LE(1, 64) // p_type: PT_LOAD
  headers.writeUInt32LE(5, 68) // p_flags: read and execute
  headers.writeUInt32LE(address, 80) // p_vaddr
  headers.writeUInt32LE(headers.length + code.length, 96) // p_filesz
  headers.writeUInt32LE(headers.length + code.length, 104) // p_memsz
  headers.writeUInt32LE(0x1_0000, 112) // p_align: the largest page size
  return Buffer.concat([headers, code])
}
