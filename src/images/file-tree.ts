/**
 * Applies the entries of an image's layers to a model of its root filesystem, and says what to change on disk.
 * Symbolic links are resolved in the model, so no path in a change passes through a link or leaves the root.
 */
import { CodedError } from '../base/errors.js'
import { invalidImage, limits } from './manifest.js'

export interface Attributes {
  readonly mode: number
  readonly uid: number
  readonly gid: number
  readonly mtimeSeconds: number
}

export interface LayerEntry extends Attributes {
  readonly name: string
  readonly type: 'file' | 'directory' | 'symlink' | 'link' | 'fifo' | 'device'
  readonly linkname: string
}

/** Paths start with a slash and are relative to the root. Whatever a change creates does not exist yet. */
export type Change =
  | { readonly action: 'remove' | 'directory' | 'file' | 'fifo'; readonly path: string }
  | { readonly action: 'symlink' | 'link'; readonly path: string; readonly target: string }

interface Directory {
  readonly type: 'directory'
  readonly path: string
  readonly parent: Directory | undefined
  readonly children: Map<string, Directory | Leaf>
  attributes: Attributes
  /** The last layer that wrote it or anything below it. */
  layer: number
}

interface Leaf {
  readonly type: 'file' | 'symlink' | 'fifo' | 'device'
  readonly target: string
  readonly layer: number
}

const implicitDirectory: Attributes = { mode: 0o755, uid: 0, gid: 0, mtimeSeconds: 0 }
const whiteoutPrefix = '.wh.'
const opaqueWhiteout = '.wh..wh..opq'
/** Linux's MAXSYMLINKS and PATH_MAX. */
const [symlinksMax, pathLengthMax] = [40, 4096]

/** The components of a path without `.` and `..`, or undefined when it climbs above its start. */
export function pathComponents(path: string): string[] | undefined {
  const components: string[] = []
  for (const component of path.split('/')) {
    if (component === '..') {
      if (components.pop() === undefined) return undefined
    } else if (component !== '' && component !== '.') components.push(component)
  }
  return components
}

export class FileTree {
  readonly #root: Directory = {
    type: 'directory',
    path: '',
    parent: undefined,
    children: new Map(),
    attributes: implicitDirectory,
    layer: 0,
  }
  #layer = 0
  #nodes = 0
  /** State of the entry being applied. */
  #entry = { name: '', symlinks: 0, changes: [] as Change[] }

  startLayer(): void {
    this.#layer++
  }

  /** Throws 'InvalidImage' for an entry or link that leaves the root. */
  apply(entry: LayerEntry): Change[] {
    this.#entry = { name: entry.name, symlinks: 0, changes: [] }
    for (const path of [entry.name, entry.linkname])
      if (path.length > pathLengthMax || path.includes('\0')) this.#reject('has an invalid or too long path')
    const components = pathComponents(entry.name) ?? this.#reject('leaves the root filesystem')
    const name = components.pop()
    if (name === undefined) {
      if (entry.type !== 'directory') this.#reject('replaces the root directory')
      this.#root.attributes = entry
    } else if (name.startsWith(whiteoutPrefix)) this.#whiteout(components, name)
    else this.#add(this.#makeParents(components), name, entry)
    return this.#entry.changes
  }

  /** Every directory, children before their parent. */
  directories(): { path: string; attributes: Attributes }[] {
    const all = [this.#root]
    for (const { children } of all) for (const child of children.values()) if (child.type === 'directory') all.push(child)
    return all.reverse()
  }

  #reject(reason: string): never {
    throw invalidImage(`entry ${JSON.stringify(this.#entry.name.slice(0, 256))} ${reason}`)
  }

  #add(parent: Directory, name: string, entry: LayerEntry): void {
    const { type, linkname } = entry
    const path = `${parent.path}/${name}`
    const existing = parent.children.get(name)
    if (type === 'directory' && existing?.type === 'directory') {
      existing.attributes = entry
      existing.layer = this.#layer
      return
    }
    if (existing !== undefined) this.#remove(parent, name)
    if (type === 'directory') this.#makeDirectory(parent, name, entry)
    else if (type === 'link') this.#link(parent, name, linkname)
    else {
      if (type === 'symlink' && !pathComponents(linkname.startsWith('/') ? linkname : `${parent.path}/${linkname}`))
        this.#reject(`is a symbolic link to ${JSON.stringify(linkname)}, which leaves the root filesystem`)
      this.#insert(parent, name, { type, target: linkname, layer: this.#layer })
      // Device nodes are left out: the container runtime provides /dev.
      if (type !== 'device')
        this.#entry.changes.push(type === 'symlink' ? { action: type, path, target: linkname } : { action: type, path })
    }
  }

  #link(parent: Directory, name: string, linkname: string): void {
    const what = `is a hard link to ${JSON.stringify(linkname)}`
    const components = pathComponents(linkname) ?? this.#reject(`${what}, which leaves the root filesystem`)
    const sourceName = components.pop() ?? ''
    const directory = this.#resolve(this.#root, components)
    const source = directory?.children.get(sourceName)
    if (!directory || !source || source.type === 'directory') this.#reject(`${what}, which is not a file in the root filesystem`)
    this.#insert(parent, name, { ...source, layer: this.#layer })
    if (source.type !== 'device')
      this.#entry.changes.push({ action: 'link', path: `${parent.path}/${name}`, target: `${directory.path}/${sourceName}` })
  }

  #whiteout(components: readonly string[], name: string): void {
    const hidden = name.slice(whiteoutPrefix.length)
    if (/^[.]{0,2}$/.test(hidden)) this.#reject('is a whiteout that leaves its directory')
    const parent = name === opaqueWhiteout ? this.#makeParents(components) : this.#resolve(this.#root, components)
    if (parent !== undefined) this.#hide(parent, name === opaqueWhiteout ? parent.children.keys() : [hidden])
  }

  /** A whiteout hides only what lower layers wrote, wherever it comes in its own layer. */
  #hide(parent: Directory, names: Iterable<string>): void {
    for (const name of names) {
      const node = parent.children.get(name)
      if (node !== undefined && node.layer < this.#layer) this.#remove(parent, name)
      else if (node?.type === 'directory') this.#hide(node, node.children.keys())
    }
  }

  #remove(parent: Directory, name: string): void {
    parent.children.delete(name)
    this.#entry.changes.push({ action: 'remove', path: `${parent.path}/${name}` })
  }

  #insert(parent: Directory, name: string, node: Directory | Leaf): void {
    if (++this.#nodes > limits.entries) throw new CodedError('ImageTooLarge', `the image has more than ${limits.entries} files`)
    if (parent.path.length + name.length >= pathLengthMax) this.#reject('has an invalid or too long path')
    parent.children.set(name, node)
  }

  #makeDirectory(parent: Directory, name: string, attributes: Attributes): void {
    const path = `${parent.path}/${name}`
    this.#insert(parent, name, { type: 'directory', path, parent, children: new Map(), attributes, layer: this.#layer })
    this.#entry.changes.push({ action: 'directory', path })
  }

  #makeParents(components: readonly string[]): Directory {
    let directory = this.#root
    for (const name of components) {
      if (!directory.children.has(name)) this.#makeDirectory(directory, name, implicitDirectory)
      directory =
        this.#resolve(directory, [name]) ??
        this.#reject(`is below ${JSON.stringify(name)}, which leads to no directory in the root filesystem`)
    }
    for (let ancestor: Directory | undefined = directory; ancestor; ancestor = ancestor.parent) ancestor.layer = this.#layer
    return directory
  }

  /** Follows symbolic links as a process inside the container would. */
  #resolve(start: Directory, components: readonly string[]): Directory | undefined {
    let directory = start
    for (const name of components) {
      if (name === '' || name === '.') continue
      let node = name === '..' ? (directory.parent ?? this.#reject('leaves the root filesystem')) : directory.children.get(name)
      if (node?.type === 'symlink') {
        if (++this.#entry.symlinks > symlinksMax) this.#reject('is below a loop of symbolic links')
        node = this.#resolve(node.target.startsWith('/') ? this.#root : directory, node.target.split('/'))
      }
      if (node?.type !== 'directory') return undefined
      directory = node
    }
    return directory
  }
}
