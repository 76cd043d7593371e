/** Assembles the image that needs no registry from this machine's shell, a few of its tools, and the libraries that they load. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFile, realpath } from 'node:fs/promises'
import { dirname, normalize } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { pack } from 'tar-stream'
import { CodedError } from '../../../base/errors.js'
import { findTool, toolPath } from '../../../base/machine/host-tools.js'
import { shellImage } from '../advice.js'
import { hostArchitecture } from './settings.js'

type Entry = { readonly name: string; readonly mode?: number } & (
  | { readonly type: 'directory' }
  | { readonly type: 'symlink'; readonly linkname: string }
  | { readonly type: 'file'; readonly content: Buffer }
)

const required = ['sh', 'sleep']
const optional = 'cat cp date df echo env false grep head hostname id ls mkdir mv rm sed tail touch true wc'.split(' ')

const file = (name: string, content: string | Buffer, mode = 0o644): Entry => ({ name, type: 'file', content: Buffer.from(content), mode })

/** A `docker save` archive of the image. Throws 'ImageNotFound' if the machine lacks a shell. */
export async function* shellImageArchive(): AsyncGenerator<Uint8Array> {
  const programs = await hostPrograms()
  const files = new Map<string, Buffer>()
  for (const path of new Set(programs.values())) await addWithDependencies(path, files)
  const layer = await tarOf([
    ...['bin', 'dev', 'etc', 'proc', 'root', 'run', 'sys', 'var'].map((name): Entry => ({ name, type: 'directory', mode: 0o755 })),
    { name: 'tmp', type: 'directory', mode: 0o1777 },
    file('etc/passwd', 'root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n'),
    file('etc/group', 'root:x:0:\nnobody:x:65534:\n'),
    ...[...files].map(([path, content]) => file(path.slice(1), content, 0o755)),
    ...[...programs].flatMap(([name, linkname]): Entry[] =>
      files.has(`/bin/${name}`) ? [] : [{ name: `bin/${name}`, type: 'symlink', linkname }],
    ),
  ])
  // The image has no ld.so.cache, through which the host may find its libraries.
  const libraryPath = new Set([...files.keys()].filter((path) => path.includes('.so')).map(dirname))
  const config = {
    os: 'linux',
    architecture: hostArchitecture,
    config: { Cmd: ['sh'], Env: ['PATH=/bin', `LD_LIBRARY_PATH=${[...libraryPath].join(':')}`] },
    rootfs: { type: 'layers', diff_ids: [`sha256:${createHash('sha256').update(layer).digest('hex')}`] },
  }
  const manifest = [{ Config: 'config.json', Layers: ['layer.tar'], RepoTags: [`${shellImage}:latest`] }]
  yield await tarOf([
    file('manifest.json', JSON.stringify(manifest)),
    file('config.json', JSON.stringify(config)),
    file('layer.tar', layer),
  ])
}

/** Real paths by command name. The system's programs come before those on PATH, which may be wrappers. BusyBox fills the gaps. */
async function hostPrograms(): Promise<Map<string, string>> {
  const find = (name: string) => findTool(`/bin/${name}`) ?? findTool(`/usr/bin/${name}`) ?? findTool(name)
  const busybox = find('busybox')
  const applets: string[] = busybox ? ((await outputOf(busybox, ['--list'])).match(/^[\w.[-]+$/gm) ?? []) : []
  const programs = new Map<string, string>()
  for (const name of new Set([...required, ...optional, ...applets])) {
    const own = required.includes(name) || optional.includes(name) ? find(name) : undefined
    const path = own ?? (applets.includes(name) ? busybox : undefined)
    if (path) programs.set(name, await realpath(path))
    else if (required.includes(name))
      throw new CodedError('ImageNotFound', `it is made of this machine's programs, and there is no "${name}"`)
  }
  return programs
}

/** Adds a program with its shared libraries, or a script with its interpreter. */
async function addWithDependencies(path: string, files: Map<string, Buffer>): Promise<void> {
  if (files.has(path)) return
  const content = await readFile(path)
  files.set(path, content)
  const interpreter = /^#!\s*(\/\S+)/.exec(content.toString('latin1', 0, 256))?.[1]
  if (interpreter) return addWithDependencies(interpreter, files)
  const ldd = findTool('ldd')
  if (!ldd) throw new CodedError('ImageNotFound', `it is made of this machine's programs, and there is no "ldd" to find their libraries`)
  // Lines are "NAME => PATH (ADDRESS)" or "PATH (ADDRESS)", and the loader may be known under two paths.
  for (const library of ((await outputOf(ldd, [path])).match(/(?<=\s)\/\S+(?= =>| \(0x)/g) ?? []).map(normalize))
    if (!files.has(library)) files.set(library, await readFile(library))
}

/** Empty if the program fails, as ldd does for a static executable. */
function outputOf(program: string, args: readonly string[]): Promise<string> {
  return promisify(execFile)(program, args, { env: { PATH: toolPath(), LC_ALL: 'C' } }).then(
    ({ stdout }) => stdout,
    () => '',
  )
}

/** Times are fixed, so that the same programs give the same image id. */
function tarOf(entries: readonly Entry[]): Promise<Buffer> {
  const tar = pack()
  for (const entry of entries) tar.entry({ ...entry, mtime: new Date(0) }, entry.type === 'file' ? entry.content : '')
  tar.finalize()
  return buffer(tar as unknown as AsyncIterable<Buffer>)
}
