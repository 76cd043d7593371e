/** The keys of the two ConfigMaps as the files that k3s mounts for CoreDNS, and the expansion of `import`. */
import { CorefileError, type Directive, type Origin, parseCorefile } from './syntax.js'

/** The directory of each ConfigMap. */
const directories = { coredns: '/etc/coredns/', 'coredns-custom': '/etc/coredns/custom/' } as const
export const configMapNames = Object.keys(directories) as (keyof typeof directories)[]

export type ConfigMapData = Readonly<Partial<Record<keyof typeof directories, Readonly<Record<string, string>> | undefined>>>

interface File extends Omit<Origin, 'line'> {
  readonly path: string
  readonly text: string
}

const importDepthMax = 5
/** Imports can multiply a small text. */
const linesMax = 50_000

export class ConfigFiles {
  readonly #files: readonly File[]
  readonly #report: (error: CorefileError) => void
  readonly #read = new Set<File>()
  readonly #parsed = new Map<File, readonly Directive[]>()
  readonly #snippets = new Map<string, readonly Directive[]>()
  #lines = 0

  constructor(data: ConfigMapData, report: (error: CorefileError) => void) {
    this.#report = report
    this.#files = configMapNames.flatMap((configMap) =>
      Object.entries(data[configMap] ?? {})
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([key, text]) => ({ configMap, key, text, path: directories[configMap] + key })),
    )
  }

  /** The server blocks of the Corefile. Reports and leaves out a file with a syntax error. Throws CorefileError above the size limit. */
  servers(): Directive[] {
    return this.#expand(this.#parse(this.find('Corefile')[0]), 0)
  }

  /** The files that a path matches. `*` stands for any part of a name. */
  find(pattern: string): File[] {
    const path = pattern.startsWith('/') ? pattern : directories.coredns + pattern.replace(/^\.\//, '')
    const [before = '', after, ...more] = path.split('*')
    if (more.length > 0) throw new CorefileError(`"${pattern}" has more than one "*"`)
    const found = this.#files.filter((file) =>
      after === undefined
        ? file.path === path
        : file.path.startsWith(before) && file.path.endsWith(after) && !file.path.includes('/', before.length),
    )
    for (const file of found) this.#read.add(file)
    return found
  }

  /** The files that nothing has referred to. */
  unread(): File[] {
    return this.#files.filter((file) => !this.#read.has(file) && /^[ \t]*[^\s#]/m.test(file.text))
  }

  #parse(file: File | undefined): readonly Directive[] {
    if (!file) return []
    if (!this.#parsed.has(file))
      try {
        this.#parsed.set(file, parseCorefile(file.text, { configMap: file.configMap, key: file.key }))
      } catch (error) {
        if (!(error instanceof CorefileError)) throw error
        this.#parsed.set(file, [])
        this.#report(new CorefileError(`${error.message}; this key is left out`, error.origin))
      }
    return this.#parsed.get(file) ?? []
  }

  #expand(directives: readonly Directive[], depth: number): Directive[] {
    return directives.flatMap((directive) => {
      const { name, block, origin } = directive
      if (++this.#lines > linesMax) throw new CorefileError(`the configuration has more than ${linesMax} lines`, origin)
      if (name === 'import') return this.#expand(this.#import(directive, depth), depth + 1)
      if (!block) return [directive]
      if (!/^\(.+\)$/.test(name)) return [{ ...directive, block: this.#expand(block, depth) }]
      this.#snippets.set(name.slice(1, -1), block)
      return []
    })
  }

  #import({ args, origin }: Directive, depth: number): readonly Directive[] {
    const [pattern = ''] = args
    try {
      if (args.length !== 1) throw new CorefileError('it needs one file, pattern or snippet')
      if (depth >= importDepthMax) throw new CorefileError(`imports are nested more than ${importDepthMax} deep`)
      const snippet = this.#snippets.get(pattern)
      if (snippet) return snippet
      const files = this.find(pattern)
      if (files.length === 0 && !pattern.includes('*')) throw new CorefileError(`there is no file or snippet "${pattern}"`)
      return files.flatMap((file) => this.#parse(file))
    } catch (error) {
      if (!(error instanceof CorefileError)) throw error
      this.#report(new CorefileError(`import: ${error.message}`, origin))
      return []
    }
  }
}
