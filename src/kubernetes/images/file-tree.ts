/**
 * A model of an image's root filesystem, to which the entries of its layers are applied as containerd applies them.
 * Symbolic links are resolved in the model, so no path that it lists passes through a link or leaves the root.
 * Names, link targets and extended attributes are byte strings: each character is one byte.
 */
import { CodedError } from '../../base/errors.js'
import { invalidImage, limits } from './manifest.js'

export interface Attributes {
  readonly mode: number
  readonly uid: number
  readonly gid: number
  readonly mtimeSeconds: number
  readonly xattrs?: Readonly<Record<string, string>> | undefined
}

export interface LayerEntry extends Attributes {
  readonly name: string
  readonly type: 'file' | 'directory' | 'symlink' | 'link' | 'fifo' | 'device'
  readonly linkname?: string | undefined
}

/** Anything but a directory. Hard links share one. */
export interface Inode {
  readonly type: 'file' | 'symlink' | 'fifo' | 'device'
  readonly target: string
  attributes: Attributes
  /** The last layer that wrote it or linked to it. That layer's changes hold all of its names. */
  layer: number
  /** Where that layer takes the content from: one of its own entries, by position, or a file of a lower layer. */
  source: { readonly entry: number } | { readonly layer: number; readonly path: string }
}

/** Paths start with a slash, except for the root's, which is empty. */
export type TreeItem =
  | { readonly kind: 'directory'; readonly path: string; readonly attributes: Attributes }
  | { readonly kind: 'inode'; readonly path: string; readonly inode: Inode }
  | { readonly kind: 'whiteout'; readonly path: string }

interface Directory {
  readonly path: string
  readonly parent: Directory | undefined
  readonly children: Map<string, Directory | Leaf>
  readonly createdIn: number
  attributes: Attributes
  /** The last layer that wrote it or anything below it. */
  layer: number
}

interface Leaf {
  readonly inode: Inode
  /** The layer that wrote this name. */
  readonly layer: number
}

/** The last directory of a path that exists, and the names below it. */
interface Resolution {
  readonly directory: Directory
  readonly missing: readonly string[]
  /** Why the missing directories cannot be created. */
  readonly problem?: string
}

export const capabilityXattr = 'security.capability'
const implicitDirectory: Attributes = { mode: 0o755, uid: 0, gid: 0, mtimeSeconds: 0 }
const whiteoutPrefix = '.wh.'
const opaqueWhiteout = '.wh..wh..opq'
const setgid = 0o2000
/** containerd's limit on links in one path, and Linux's NAME_MAX and PATH_MAX. */
const symlinksMax = 255
const nameLengthMax = 255
const pathLengthMax = 4096

const isDirectory = (node: Directory | Leaf | undefined): node is Directory => node !== undefined && 'children' in node

/** A byte string as text, for messages. */
export const readable = (bytes: string): string => new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)))

/** The components of a path without `.` and `..`. The parent of the root is the root. */
function componentsOf(path: string): string[] {
  const components: string[] = []
  for (const component of path.split('/')) {
    if (component === '..') components.pop()
    else if (component !== '' && component !== '.') components.push(component)
  }
  return components
}

export class FileTree {
  readonly #root: Directory = { path: '', parent: undefined, children: new Map(), createdIn: 0, attributes: implicitDirectory, layer: 0 }
  #layer = -1
  #position = 0
  #nodes = 0
  #entryName = ''
  /** The paths of lower layers that this layer has removed. It may have written some of them again. */
  #removed = new Set<string>()

  /** Layers are numbered from 0. */
  startLayer(): void {
    this.#layer++
    this.#position = -1
    this.#removed = new Set()
  }

  /** Throws 'InvalidImage' for an entry that cannot be applied. */
  apply(entry: LayerEntry): void {
    this.#entryName = entry.name
    this.#position++
    for (const path of [entry.name, entry.linkname ?? ''])
      if (path.length >= pathLengthMax || path.includes('\0')) this.#reject('has an invalid or too long path')
    const components = componentsOf(entry.name)
    const name = components.pop()
    // An entry for the root itself has no effect.
    if (name === undefined) return
    const parent = this.#makeParents(components)
    if (name === opaqueWhiteout) this.#hide(parent, parent.children.keys())
    else if (!name.startsWith(whiteoutPrefix)) this.#add(parent, name, entry)
    else if (/^[.]{0,2}$/.test(name.slice(whiteoutPrefix.length))) this.#reject('is a whiteout that leaves its directory')
    else this.#hide(parent, [name.slice(whiteoutPrefix.length)])
  }

  /** The whole tree, parents before their children. Device nodes are left out: the container runtime provides /dev. */
  items(): TreeItem[] {
    const items: TreeItem[] = []
    const directories = [this.#root]
    for (const { path, attributes, children } of directories) {
      items.push({ kind: 'directory', path, attributes })
      for (const [name, node] of children) {
        if (isDirectory(node)) directories.push(node)
        else if (node.inode.type !== 'device') items.push({ kind: 'inode', path: `${path}/${name}`, inode: node.inode })
      }
    }
    return items
  }

  /** What the current layer changed, as an overlayfs layer. Each removed name has its own whiteout, so no directory is opaque. */
  changes(): TreeItem[] {
    const all = this.items()
    const kinds = new Map(all.map(({ path, kind }) => [path, kind]))
    const whiteouts = [...this.#removed].filter((path) => !kinds.has(path) && kinds.get(parentOf(path)) === 'directory')
    const changed = new Set([''])
    const mark = (path: string) => {
      for (let next = path; !changed.has(next); next = parentOf(next)) changed.add(next)
    }
    for (const path of whiteouts) mark(path)
    for (const item of all) if (item.kind === 'inode' && item.inode.layer === this.#layer) mark(item.path)
    const touched = [this.#root]
    for (const { path, children } of touched) {
      mark(path)
      for (const node of children.values()) if (isDirectory(node) && node.layer === this.#layer) touched.push(node)
    }
    return [...all.filter(({ path }) => changed.has(path)), ...whiteouts.map((path) => ({ kind: 'whiteout' as const, path }))]
  }

  #reject(reason: string): never {
    throw invalidImage(`entry ${JSON.stringify(readable(this.#entryName.slice(0, 256)))} ${reason}`)
  }

  #add(parent: Directory, name: string, entry: LayerEntry): void {
    const { type, linkname: target = '' } = entry
    const layer = this.#layer
    const existing = parent.children.get(name)
    if (type === 'directory' && isDirectory(existing)) {
      existing.attributes = { ...entry, xattrs: { ...existing.attributes.xattrs, ...entry.xattrs } }
      existing.layer = layer
      return
    }
    if (existing !== undefined) this.#remove(parent, name)
    if (type === 'symlink' && target === '') this.#reject('is a symbolic link without a target')
    if (type === 'directory') this.#makeDirectory(parent, name, entry)
    else if (type === 'link') this.#insert(parent, name, { layer, inode: this.#linkTo(target, entry) })
    else this.#insert(parent, name, { layer, inode: { type, target, attributes: entry, layer, source: { entry: this.#position } } })
  }

  /** A hard link's attributes replace the file's. A file of a lower layer is copied up first, since other images share that layer. */
  #linkTo(target: string, entry: LayerEntry): Inode {
    const components = componentsOf(target)
    const name = components.pop() ?? ''
    const { directory, missing } = this.#resolve(components, 'follow')
    const node = missing.length === 0 ? directory.children.get(name) : undefined
    if (node === undefined || isDirectory(node))
      this.#reject(`is a hard link to ${JSON.stringify(readable(target))}, which is not a file in the root filesystem`)
    const { inode } = node
    if (inode.layer < this.#layer) inode.source = { layer: inode.layer, path: `${directory.path}/${name}` }
    inode.layer = this.#layer
    // Setting the owner clears the capabilities.
    const { [capabilityXattr]: _, ...kept } = inode.attributes.xattrs ?? {}
    inode.attributes = { ...entry, xattrs: { ...kept, ...entry.xattrs } }
    return inode
  }

  /** A whiteout hides only what lower layers wrote, wherever it comes in its own layer. */
  #hide(parent: Directory, names: Iterable<string>): void {
    for (const name of names) {
      const node = parent.children.get(name)
      if (node !== undefined && node.layer < this.#layer) this.#remove(parent, name)
      else if (isDirectory(node)) this.#hide(node, node.children.keys())
    }
  }

  #remove(parent: Directory, name: string): void {
    const node = parent.children.get(name)
    parent.children.delete(name)
    if (node && (isDirectory(node) ? node.createdIn : node.layer) < this.#layer) this.#removed.add(`${parent.path}/${name}`)
    if (isDirectory(node)) for (const child of node.children.keys()) this.#remove(node, child)
  }

  #insert(parent: Directory, name: string, node: Directory | Leaf): void {
    if (++this.#nodes > limits.entries) throw new CodedError('ImageTooLarge', `the image has more than ${limits.entries} files`)
    if (name.length > nameLengthMax || parent.path.length + name.length >= pathLengthMax) this.#reject('has an invalid or too long path')
    parent.children.set(name, node)
  }

  #makeDirectory(parent: Directory, name: string, attributes: Attributes): Directory {
    const directory = {
      path: `${parent.path}/${name}`,
      parent,
      children: new Map(),
      createdIn: this.#layer,
      attributes,
      layer: this.#layer,
    }
    this.#insert(parent, name, directory)
    return directory
  }

  #makeParents(components: readonly string[]): Directory {
    const followed = this.#resolve(components, 'follow')
    // As with overlayfs, a layer may have files below a path where a lower layer has no directory.
    let { directory, missing, problem } = followed.problem === undefined ? followed : this.#resolve(components, 'replace')
    if (problem !== undefined) this.#reject(problem)
    for (const name of missing) {
      if (directory.children.has(name)) this.#remove(directory, name)
      const { mode, gid } = directory.attributes
      directory = this.#makeDirectory(directory, name, mode & setgid ? { ...implicitDirectory, gid } : implicitDirectory)
    }
    for (let ancestor: Directory | undefined = directory; ancestor; ancestor = ancestor.parent) ancestor.layer = this.#layer
    return directory
  }

  /** Follows symbolic links inside the root. With 'replace', the files and links of lower layers count as missing. */
  #resolve(components: readonly string[], lower: 'follow' | 'replace', symlinks = 0): Resolution {
    let directory = this.#root
    for (const [index, name] of components.entries()) {
      const node = directory.children.get(name)
      if (isDirectory(node)) {
        directory = node
        continue
      }
      const stop = { directory, missing: components.slice(index) }
      if (node === undefined || (lower === 'replace' && node.layer < this.#layer)) return stop
      const { type, target } = node.inode
      if (type !== 'symlink') return { ...stop, problem: `leads through ${JSON.stringify(readable(name))}, which is not a directory` }
      if (symlinks === symlinksMax) return { ...stop, problem: 'is below a loop of symbolic links' }
      const start = componentsOf(target.startsWith('/') ? target : `${directory.path}/${target}`)
      return this.#resolve([...start, ...components.slice(index + 1)], lower, symlinks + 1)
    }
    return { directory, missing: [] }
  }
}

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'))
