/**
 * Shifts a process's clocks by changing its private copy of the vDSO, through which C libraries and Go read the time. The first
 * instruction of each clock function becomes a jump to a replacement, which lives in the unused end of the vDSO's last page.
 */
import { readFileSync } from 'node:fs'
import { clockNames } from '../../../../../../base/container-effects.js'
import { attempt } from '../../processes.js'
import type { ClockFault } from './messages.js'
import { readBytes } from './procfs.js'
import { type CallInfo, writeWord } from './ptrace.js'

/** Each line is machine code, followed by its source. The table `offsets`, in nanoseconds by clock id, comes just before it. */
const replacements = {
  __vdso_clock_gettime: [
    'b8e4000000 0f05', // mov eax, 228 (clock_gettime); syscall
    '85c0 753b', // test eax, eax; jnz done
    '83ff0a 7336', // cmp edi, 10; jae done
    '89ff', // mov edi, edi
    '488d0d97ffffff', // lea rcx, [offsets]
    '48690600ca9a3b', // imul rax, [rsi], 1000000000
    '48034608', // add rax, [rsi + 8]
    '480304f9', // add rax, [rcx + rdi * 8]
    'b900ca9a3b', // mov ecx, 1000000000
    '4899 48f7f9', // cqo; idiv rcx
    '4885d2 7906', // test rdx, rdx; jns store
    '4801ca 48ffc8', // add rdx, rcx; dec rax
    '488906 48895608', // store: mov [rsi], rax; mov [rsi + 8], rdx
    '31c0', // xor eax, eax
    'c3', // done: ret
  ],
  __vdso_gettimeofday: [
    'b860000000 0f05', // mov eax, 96 (gettimeofday); syscall
    '85c0 7523', // test eax, eax; jnz done
    '4885ff 741e', // test rdi, rdi; jz done
    '4889fe 31ff', // mov rsi, rdi; xor edi, edi (CLOCK_REALTIME)
    'e89fffffff', // call clock_gettime
    '488b4608 31d2', // mov rax, [rsi + 8]; xor edx, edx
    'b9e8030000 48f7f1', // mov ecx, 1000; div rcx
    '48894608', // mov [rsi + 8], rax
    '31c0', // xor eax, eax
    'c3', // done: ret
  ],
  __vdso_time: [
    '57 50 50', // push rdi; push rax; push rax (room for a struct timespec)
    '4889e6 31ff', // mov rsi, rsp; xor edi, edi (CLOCK_REALTIME)
    'e87dffffff', // call clock_gettime
    '58 59 5f', // pop rax; pop rcx; pop rdi
    '4885ff 7403', // test rdi, rdi; jz done
    '488907', // mov [rdi], rax
    'c3', // done: ret
  ],
}

const clockGettime = 228
const jumpBytes = 5
/** For the table and the replacements. */
const reservedBytes = 256

/** Undefined if the process has ended, or has no vDSO. */
function addressOf(tid: number): number | undefined {
  const AT_SYSINFO_EHDR = 33n
  const vector = attempt(() => readFileSync(`/proc/${tid}/auxv`)) ?? Buffer.alloc(0)
  for (let at = 0; at + 16 <= vector.length; at += 16)
    if (vector.readBigUInt64LE(at) === AT_SYSINFO_EHDR) return Number(vector.readBigUInt64LE(at + 8))
  return undefined
}

/** The addresses of an ELF image's dynamic symbols, and the end of what it loads. The field names are those of elf(5). */
function readElf(image: Buffer): { symbols: Map<string, number>; end: number } {
  const entries = (start: number, count: number, size: number): Buffer[] =>
    Array.from({ length: count }, (_, i) => image.subarray(start + i * size))
  const segments = entries(image.readUInt32LE(32), image.readUInt16LE(56), 56) // e_phoff, e_phnum
  const sections = entries(image.readUInt32LE(40), image.readUInt16LE(60), 64) // e_shoff, e_shnum
  const table = sections.find((section) => section.readUInt32LE(4) === 11) // sh_type: SHT_DYNSYM
  const names = table && sections[table.readUInt32LE(40)]?.readUInt32LE(24) // sh_link, sh_offset
  if (!table || !names) throw new Error("this kernel's vDSO has no symbol table")
  const nameAt = (start: number): string => image.toString('latin1', start, image.indexOf(0, start))
  const symbols = entries(table.readUInt32LE(24), table.readUInt32LE(32) / 24, 24) // sh_offset, sh_size
  return {
    symbols: new Map(symbols.map((symbol) => [nameAt(names + symbol.readUInt32LE(0)), symbol.readUInt32LE(8)])), // st_name, st_value
    end: Math.max(...segments.map((segment) => segment.readUInt32LE(8) + segment.readUInt32LE(32))), // p_offset, p_filesz
  }
}

export class Vdso {
  /** The tracer's own, which is the same in every 64-bit process. */
  readonly #original: Buffer
  readonly #functions: readonly { readonly entry: number; readonly code: Buffer }[]

  /** Throws if this kernel's vDSO cannot be changed. */
  constructor() {
    const [, start, end] = /^(\w+)-(\w+) .*\[vdso\]$/m.exec(readFileSync('/proc/self/maps', 'latin1')) ?? []
    const image = start && readBytes(process.pid, 'mem', Number(`0x${start}`), Number(`0x${end}`) - Number(`0x${start}`))
    if (!image) throw new Error('this kernel gives processes no vDSO')
    const elf = readElf(image)
    if (image.length - elf.end < reservedBytes) throw new Error("this kernel's vDSO has no room for other clock functions")
    this.#original = image
    this.#functions = Object.entries(replacements).map(([name, lines]) => {
      const entry = elf.symbols.get(name)
      if (entry === undefined) throw new Error(`this kernel's vDSO lacks ${name}`)
      return { entry, code: Buffer.from(lines.join('').replaceAll(' ', ''), 'hex') }
    })
  }

  /** Whether a thread at this instruction would continue in the middle of a jump. */
  isInPrologue(tid: number, instructionPointer: number): boolean {
    const offset = instructionPointer - (addressOf(tid) ?? 0)
    return this.#functions.some(({ entry }) => offset > entry && offset < entry + jumpBytes)
  }

  /** The clock that a thread reads, if it is entering the system call of the replaced clock_gettime. The other replacements call that. */
  clockReadBy(tid: number, { entry, instructionPointer }: CallInfo): string | undefined {
    if (entry?.number !== clockGettime) return undefined
    const beforeEnd = (addressOf(tid) ?? 0) + this.#original.length - instructionPointer
    return beforeEnd > 0 && beforeEnd < reservedBytes ? clockNames[Number(BigInt.asIntN(32, entry.args[0] ?? 0n))] : undefined
  }

  /**
   * Gives the thread's process the sum of these offsets. All of its threads must be stopped. Without faults the jumps are removed, but
   * the replacements stay, because a thread may be in one. Returns false if the process has ended.
   */
  apply(tid: number, faults: readonly ClockFault[]): boolean {
    const address = addressOf(tid)
    const current = address === undefined ? undefined : readBytes(tid, 'mem', address, this.#original.length)
    if (address === undefined || !current) return false
    if (!current.subarray(0, 64).equals(this.#original.subarray(0, 64))) throw new Error('a process has replaced its vDSO')
    const wanted = Buffer.from(current)
    for (const { entry } of this.#functions) this.#original.copy(wanted, entry, entry, entry + jumpBytes)
    if (faults.length > 0) this.#redirect(wanted, faults)
    // From the end, so that no jump leads to missing code if the tracer dies meanwhile.
    for (let at = wanted.length - 8; at >= 0; at -= 8)
      if (wanted.compare(current, at, at + 8, at, at + 8) !== 0 && !writeWord(tid, address + at, wanted.readBigInt64LE(at))) return false
    return true
  }

  #redirect(image: Buffer, faults: readonly ClockFault[]): void {
    let at = image.length - reservedBytes
    for (const clock of clockNames) {
      const offsets = faults
        .filter(({ clockIds }) => clockIds.includes(clock))
        .map(({ timeOffset }) => BigInt(Math.round(timeOffset * 1e6)))
      at = image.writeBigInt64LE(
        offsets.reduce((sum, offset) => sum + offset, 0n),
        at,
      )
    }
    for (const { entry, code } of this.#functions) {
      image[entry] = 0xe9 // jmp
      image.writeInt32LE(at - entry - jumpBytes, entry + 1)
      at += code.copy(image, at)
    }
  }
}
