/** Reads the files that users write: manifests, plans, workloads, kubeconfigs and configuration files. */
import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { CodedError, messageOf } from '../../../base/errors.js'
import type { YamlDocument, YamlRules } from '../../api/codec/yaml.js'

export interface FileOptions {
  /** What the file is for, such as the flag that names it. Errors include it. */
  readonly role?: string
  /** Default: 16. */
  readonly maxMiB?: number
  /** Refuses a pipe or a device, whose reading can block the thread. */
  readonly regularOnly?: boolean
  /** Reads invalid bytes as U+FFFD instead of refusing them. For a file that Troupe only searches, or reads in another tool's place. */
  readonly allowsInvalid?: boolean
}

const causes: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  EISDIR: 'it is a directory',
  EACCES: 'permission denied',
}

/** Code 'FileUnusable', details {path}. */
export function unreadable(path: string, cause: unknown, role?: string): CodedError {
  const problem = causes[(cause as NodeJS.ErrnoException).code ?? ''] ?? messageOf(cause)
  return new CodedError('FileUnusable', `Cannot read "${path}"${role ? ` (${role})` : ''}: ${problem}`, { cause, details: { path } })
}

/** The text of a file in UTF-8, or in UTF-16 with a byte order mark as Windows PowerShell writes it. Throws 'FileUnusable'. */
export function readTextFile(path: string, options: FileOptions = {}): string {
  const { role, maxMiB = 16, regularOnly = false, allowsInvalid = false } = options
  try {
    if (regularOnly && !statSync(path).isFile()) throw new Error('it is not a regular file')
    return decode(readAtMost(path, maxMiB), allowsInvalid)
  } catch (cause) {
    throw unreadable(path, cause, role)
  }
}

/** Like readTextFile(), for a stream such as standard input. It does not block the thread. */
export async function readTextStream(name: string, stream: AsyncIterable<Buffer>, maxMiB: number): Promise<string> {
  const chunks: Buffer[] = []
  let total = 0
  try {
    for await (const chunk of stream) {
      total += chunk.length
      if (total > maxMiB * 2 ** 20) throw new Error(`it is larger than ${maxMiB} MiB`)
      chunks.push(chunk)
    }
    return decode(Buffer.concat(chunks), false)
  } catch (cause) {
    throw unreadable(name, cause)
  }
}

const encodingByMark: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' }

/** The decoder drops a byte order mark. Unless it is fatal, it replaces invalid bytes with U+FFFD, which would silently change a value. */
function decode(bytes: Buffer, allowsInvalid: boolean): string {
  const encoding = encodingByMark[bytes.toString('hex', 0, 2)] ?? 'utf-8'
  try {
    return new TextDecoder(encoding, { fatal: !allowsInvalid }).decode(bytes)
  } catch {
    const [validStart = ''] = new TextDecoder(encoding).decode(bytes).split('\ufffd', 1)
    const line = validStart.split('\n').length
    throw new Error(`line ${line} is not valid text; save the file as UTF-8, or as UTF-16 with a byte order mark`)
  }
}

interface YamlFileOptions extends FileOptions {
  readonly rules?: YamlRules
  /** Refuses a second document. */
  readonly isSingle?: boolean
}

/** The YAML or JSON documents of a file, without the empty ones. Throws 'FileUnusable'. */
export async function readYamlFile(path: string, options: YamlFileOptions = {}): Promise<YamlDocument[]> {
  const text = readTextFile(path, options)
  // Most threads never read YAML, so the parser is loaded on demand.
  const { eachDocument } = await import('../../api/codec/yaml.js')
  const documents: YamlDocument[] = []
  try {
    for (const { value, strict } of eachDocument(text, options.rules)) {
      if (options.isSingle && documents.length > 0) throw new Error('expected one YAML document, found 2 or more')
      documents.push({ value, strict })
    }
  } catch (cause) {
    throw unreadable(path, cause, options.role)
  }
  return documents
}

/** Reads a file with one YAML or JSON document, or with none if `ifEmpty` is given. Throws 'FileUnusable'. */
export async function readDocument(path: string, ifEmpty?: unknown): Promise<unknown> {
  const [document] = await readYamlFile(path, { regularOnly: true, rules: 'specification', isSingle: true })
  if (!document && ifEmpty) return ifEmpty
  if (!document) throw unreadable(path, 'the file is empty')
  return document.value
}

/** Counts while it reads, because a pipe has no size. */
function readAtMost(path: string, maxMiB: number): Buffer {
  const file = openSync(path, 'r')
  try {
    const buffer = Buffer.allocUnsafe(2 ** 16)
    const chunks: Buffer[] = []
    for (let total = 0; total <= maxMiB * 2 ** 20;) {
      const count = readSync(file, buffer)
      if (count === 0) return Buffer.concat(chunks)
      chunks.push(Buffer.from(buffer.subarray(0, count)))
      total += count
    }
    throw new Error(`it is larger than ${maxMiB} MiB`)
  } finally {
    closeSync(file)
  }
}
