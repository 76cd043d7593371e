/**
 * The pause program, which holds a pod's namespaces. It is assembled here, so that starting a pod needs no download. It ignores SIGCHLD,
 * which makes the kernel reap the orphans of a shared PID namespace, and then sleeps forever.
 */

const x64 = [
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
]

const arm64 = [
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
]

const bytesOf = (instructions: readonly string[]): Buffer => Buffer.from(instructions.join('').replaceAll(' ', ''), 'hex')

/** A static executable with one loadable segment. The field names are those of elf(5). */
export function pauseProgram(architecture: 'x64' | 'arm64'): Buffer {
  const [machine, code] = architecture === 'x64' ? [62, bytesOf(x64)] : [183, bytesOf(arm64).swap32()]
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
