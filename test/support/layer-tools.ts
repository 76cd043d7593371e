/** Writes tars and describes file trees with Python, which has what tar-stream and Node lack: every tar format, and extended attributes. */
import { execFileSync } from 'node:child_process'
import { findTool } from '../../src/base/machine/host-tools.js'

/** Strings are byte strings: each character is one byte. */
export interface RawEntry {
  name: string
  /** The tar type flag. Default: '0', a regular file. */
  type?: string
  content?: string
  linkname?: string
  /** Default: the content's length. */
  size?: number
  mode?: number
  uid?: number
  gid?: number
  mtime?: number
  pax?: Record<string, string>
}

export interface RawLayer {
  format?: 'PAX' | 'GNU'
  globalPax?: Record<string, string>
  entries: RawEntry[]
}

export const missingPython = !findTool('python3') && 'python3 is missing: apt-get install python3'

const writeTars = `import io, json, sys, tarfile
def text(value):
    if isinstance(value, dict): return {text(key): text(item) for key, item in value.items()}
    return value.encode('latin-1').decode('utf-8', 'surrogateescape') if isinstance(value, str) else value
def tar(entries, format='PAX', globalPax={}):
    out = tarfile.TarInfo.create_pax_global_header(globalPax) if globalPax else b''
    for entry in entries:
        content, info = entry.pop('content', '').encode('latin-1'), tarfile.TarInfo()
        info.size, info.type, info.pax_headers = len(content), entry.pop('type', '0').encode(), text(entry.pop('pax', {}))
        for key, value in entry.items(): setattr(info, key, text(value))
        out += info.tobuf(getattr(tarfile, format + '_FORMAT'), 'utf-8', 'surrogateescape') + content + bytes(-len(content) % 512)
    return (out + bytes(1024)).hex()
json.dump([tar(**layer) for layer in json.loads(sys.stdin.buffer.read())], sys.stdout)`

const describe = `import hashlib, json, os, stat, sys
def tree(root):
    files, firstNames = {}, {}
    def visit(path):
        full, text = root + path, path.decode('latin-1')
        if not os.path.lexists(full): return files.setdefault(text, 'stray whiteout')
        info = os.lstat(full)
        if stat.S_ISCHR(info.st_mode) and info.st_rdev or stat.S_ISBLK(info.st_mode): return
        xattrs = {name: os.getxattr(full, name, follow_symlinks=False).hex() for name in sorted(os.listxattr(full, follow_symlinks=False))}
        file = {'mode': oct(info.st_mode), 'owner': [info.st_uid, info.st_gid], 'mtimeMs': round(info.st_mtime * 1000), 'xattrs': xattrs}
        if path: files[text] = file
        if stat.S_ISLNK(info.st_mode): file['target'] = os.readlink(full).decode('latin-1')
        if stat.S_ISREG(info.st_mode): file['content'] = hashlib.sha256(open(full, 'rb').read()).hexdigest()[:12]
        if not stat.S_ISDIR(info.st_mode): file['sameAs'] = firstNames.setdefault((info.st_dev, info.st_ino), text)
        else:
            for name in sorted(os.listdir(full)): visit(path + b'/' + name)
    visit(b'')
    return files
json.dump([tree(os.fsencode(root)) if os.path.exists(root) else None for root in sys.argv[1:]], sys.stdout)`

const python = (program: string) => [findTool('python3'), '-I', '-c', program]

function run([program, ...args]: string[], input = '') {
  return JSON.parse(execFileSync(program, args, { input, encoding: 'utf8', maxBuffer: 2 ** 29 }))
}

export const rawTars = (layers: readonly RawLayer[]): Buffer[] =>
  run(python(writeTars), JSON.stringify(layers)).map((hex) => Buffer.from(hex, 'hex'))

/** The command prints a JSON list: for each root, its files by path without devices, or null if the root does not exist. */
export const describeCommand = (roots: readonly string[]) => [...python(describe), ...roots]
export const describeTree = (root: string) => run(describeCommand([root]))[0]

/** A `security.capability` value with these capabilities, permitted and effective. */
export function capabilitySet(...numbers: number[]): string {
  const data = Buffer.alloc(20)
  data.writeUInt32LE(0x2000001)
  for (const number of numbers) data[4 + 8 * (number >> 5) + ((number & 31) >> 3)] |= 1 << (number & 7)
  return data.toString('latin1')
}

/** A file of 9000 bytes with two regions of data, in GNU tar's PAX format of that version. */
export function sparseFile(name: string, version: '0.1' | '1.0'): RawEntry {
  const [regions, data] = [[512, 3, 4096, 4], 'onetwo!']
  const pax = { 'GNU.sparse.name': name, 'GNU.sparse.major': version[0], 'GNU.sparse.minor': version[2] }
  const fields =
    version === '1.0'
      ? { 'GNU.sparse.realsize': '9000' }
      : { 'GNU.sparse.size': '9000', 'GNU.sparse.numblocks': '2', 'GNU.sparse.map': regions.join(',') }
  const map = version === '1.0' ? `2\n${regions.join('\n')}\n`.padEnd(512, '\0') : ''
  return { name: 'GNUSparseFile.0/file', content: map + data, pax: { ...pax, ...fields } }
}
