/**
 * Maps image names to stand-ins. The process runtime has no images, so it runs a host program or a small built-in one in place of each
 * well-known image. Registry and tag are ignored: `docker.io/library/nginx:1.27` and `nginx` are the same entry. docs/reference/process-and-sim.md
 * shows this table to users.
 */

import { shellImage } from '../../images/advice.js'

/** The built-in programs, whose source is in drivers/process/programs.ts. */
export type BuiltInProgram = 'pause' | 'agnhost' | 'web' | 'hello'

export interface ImageEntry {
  /** The repository names that select this entry: their last components, or whole. */
  readonly names: readonly string[]
  /** Host programs to try in order. The first one found is used. */
  readonly programs?: readonly string[]
  /** Used when no host program is named or found. */
  readonly builtIn?: BuiltInProgram
  /** Arguments that precede the container's `args`, like an image's entrypoint. */
  readonly entrypoint?: readonly string[]
  /** The arguments to use if the container has neither command nor args. */
  readonly defaults?: readonly string[]
  /** The program is only the default command, so `args` replaces it entirely, as for an image without an entrypoint. */
  readonly commandOnly?: boolean
  /** Built-in files that the container gets, as file names by container path. */
  readonly files?: Readonly<Record<string, string>>
  /** Use the host's busybox, if it has one, as the shell and for programs that the host lacks. */
  readonly busybox?: boolean
  readonly env?: Readonly<Record<string, string>>
  /** What runs in place of the image, for the pod's events. */
  readonly about: string
}

/** The agnhost image has its program under two names, so that tests can see that overriding the command works. */
const agnhostFiles = {
  '/agnhost': 'agnhost',
  '/agnhost-2': 'agnhost',
  '/localhost.crt': 'localhost.crt',
  '/localhost.key': 'localhost.key',
}

export const imageTable: readonly ImageEntry[] = [
  { names: ['pause'], builtIn: 'pause', about: 'a shell that waits for SIGTERM' },
  {
    names: ['busybox', 'alpine'],
    programs: ['sh'],
    commandOnly: true,
    busybox: true,
    about: "the host's programs, with its busybox if it has one",
  },
  {
    names: ['debian', 'ubuntu', 'fedora', 'centos', 'rockylinux', 'almalinux', 'amazonlinux', 'bash', 'jessie-dnsutils', 'curl', 'toybox'],
    programs: ['sh'],
    commandOnly: true,
    about: "the host's shell and programs",
  },
  { names: [shellImage], programs: ['sh'], commandOnly: true, busybox: true, about: "the host's shell and programs" },
  { names: ['node'], programs: ['node'], commandOnly: true, about: 'the Node.js that runs Troupe' },
  { names: ['python'], programs: ['python3', 'python'], commandOnly: true, about: "the host's Python" },
  { names: ['perl'], programs: ['perl'], commandOnly: true, about: "the host's Perl" },
  { names: ['ruby'], programs: ['ruby'], commandOnly: true, about: "the host's Ruby" },
  { names: ['golang'], programs: ['bash', 'sh'], commandOnly: true, about: "a shell with the host's Go" },
  {
    names: ['nginx', 'nginx-new', 'nginx-slim'],
    builtIn: 'web',
    entrypoint: ['nginx'],
    commandOnly: true,
    about: 'a static web server on port 80 that serves /usr/share/nginx/html and ignores nginx.conf',
  },
  {
    names: ['nginx-unprivileged'],
    builtIn: 'web',
    entrypoint: ['nginx'],
    commandOnly: true,
    env: { PORT: '8080' },
    about: 'a static web server on port 8080 that serves /usr/share/nginx/html and ignores nginx.conf',
  },
  {
    names: ['httpd', 'httpd-new', 'apache'],
    builtIn: 'web',
    entrypoint: ['httpd'],
    commandOnly: true,
    about: 'a static web server on port 80 that serves /usr/local/apache2/htdocs and ignores httpd.conf',
  },
  {
    names: ['agnhost'],
    builtIn: 'agnhost',
    defaults: ['pause'],
    files: agnhostFiles,
    about: 'a reimplementation of the agnhost commands that the conformance tests use',
  },
  ...['nautilus', 'kitten'].map(
    (name): ImageEntry => ({
      names: [name],
      builtIn: 'agnhost',
      defaults: ['test-webserver'],
      files: { ...agnhostFiles, '/data.json': `${name}.json` },
      about: 'a web server that serves /data.json',
    }),
  ),
  {
    names: ['nonewprivs'],
    builtIn: 'agnhost',
    defaults: ['nonewprivs'],
    files: agnhostFiles,
    about: 'a program that prints the effective uid of a setuid program',
  },
  { names: ['hello-world'], builtIn: 'hello', about: 'a program that prints a greeting' },
  { names: ['redis', 'valkey'], programs: ['redis-server', 'valkey-server'], commandOnly: true, about: "the host's redis-server" },
  { names: ['postgres'], programs: ['postgres'], commandOnly: true, about: "the host's postgres" },
  { names: ['etcd'], programs: ['etcd'], commandOnly: true, about: "the host's etcd" },
  { names: ['sample-apiserver'], programs: ['sample-apiserver'], about: "the host's sample-apiserver" },
  { names: ['memcached'], programs: ['memcached'], commandOnly: true, about: "the host's memcached" },
  { names: ['kubectl'], programs: ['kubectl'], about: "the host's kubectl" },
]

/** Parses a reference such as `registry:5000/library/nginx:1.27@sha256:…`. Returns undefined if it is invalid. */
export function parseImage(image: string): { readonly repository: string; readonly tag: string } | undefined {
  const match =
    /^((?:[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?(?::[0-9]+)?\/)?[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*(?:\/[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*)*)(?::([\w][\w.-]{0,127}))?(?:@([A-Za-z][A-Za-z0-9]*:[0-9a-fA-F]{32,}))?$/.exec(
      image,
    )
  const repository = match?.[1]
  if (!repository) return undefined
  return { repository, tag: match[2] ?? (match[3] ? '' : 'latest') }
}

/** Returns the fully qualified name that container statuses show, such as `docker.io/library/nginx:latest` for `nginx`. */
export function qualifiedImage(image: string): string {
  const parsed = parseImage(image)
  if (!parsed) return image
  const first = parsed.repository.split('/')[0] ?? ''
  const hasRegistry = parsed.repository.includes('/') && (first.includes('.') || first.includes(':') || first === 'localhost')
  const repository = hasRegistry
    ? parsed.repository
    : parsed.repository.includes('/')
      ? `docker.io/${parsed.repository}`
      : `docker.io/library/${parsed.repository}`
  const digest = image.includes('@') ? image.slice(image.indexOf('@')) : ''
  return `${repository}${parsed.tag ? `:${parsed.tag}` : ''}${digest}`
}

/** Returns the stand-in entry for an image. */
export function findImage(image: string): ImageEntry | undefined {
  const repository = parseImage(image)?.repository ?? ''
  const last = repository.slice(repository.lastIndexOf('/') + 1)
  return imageTable.find(({ names }) => names.includes(last) || names.includes(repository))
}

const useOci = 'Use --runtime oci to run the real image.'

/** The text of the StandInImage event. `program` is the host program that starts, if it is known. */
export function describeStandIn(image: string, program: string | undefined): string {
  const about = findImage(image)?.about ?? "the container's command from the host"
  return `In place of image "${image}", the process runtime runs ${about}${program ? ` (${program})` : ''}. ${useOci}`
}

/** What a container runs: a host program with its arguments, or a built-in program. 'none' means that there is no stand-in. */
export type ImageProgram =
  | { readonly type: 'program'; readonly argv: readonly string[] }
  /** `path` is the program's path in the image, if it is invoked by that path. */
  | { readonly type: 'built-in'; readonly program: BuiltInProgram; readonly path?: string; readonly args: readonly string[] }
  | { readonly type: 'none'; readonly message: string }

export interface ImageHost {
  /** The absolute path of a host program, or undefined. */
  find(program: string): string | undefined
  /** The absolute path of a busybox that has this applet, or undefined. */
  busybox(applet: string): string | undefined
}

/**
 * Resolves a container's program, applying Kubernetes' rules for how command and args override the image's entrypoint and command
 * (https://kubernetes.io/docs/tasks/inject-data-application/define-command-argument-container/).
 */
export function resolveImage(
  container: { readonly image: string; readonly command: readonly string[]; readonly args: readonly string[] },
  host: ImageHost,
): ImageProgram {
  const { image, command, args } = container
  const entry = findImage(image)
  if (command.length) return resolveCommand(image, entry, [...command, ...args], host)
  if (!entry) return { type: 'none', message: unmapped(image) }
  // The entrypoints of the official images pass options on to their program.
  if (entry.commandOnly && args.length && !args[0]?.startsWith('-')) return resolveCommand(image, entry, args, host)
  const found = (entry.programs ?? []).map((program) => host.find(program)).find((path) => path !== undefined)
  const tail = [...(entry.entrypoint ?? []), ...(args.length ? args : (entry.defaults ?? []))]
  if (found) return { type: 'program', argv: [found, ...tail] }
  const path = Object.keys(entry.files ?? {})[0]
  if (entry.builtIn) return { type: 'built-in', program: entry.builtIn, ...(path ? { path } : {}), args: tail }
  return {
    type: 'none',
    message: `the process runtime runs the host's ${(entry.programs ?? []).join(' or ')} in place of image "${image}", and there is no such program on PATH. ${useOci}`,
  }
}

function resolveCommand(image: string, entry: ImageEntry | undefined, argv: readonly string[], host: ImageHost): ImageProgram {
  const program = argv[0] ?? ''
  if (host.find(program)) return { type: 'program', argv }
  if (entry?.builtIn && entry.files?.[program]) return { type: 'built-in', program: entry.builtIn, path: program, args: argv.slice(1) }
  const builtIn = builtInPaths[program]
  if (builtIn) return { type: 'built-in', program: builtIn, args: argv.slice(1) }
  if (entry?.builtIn === 'web' && (program === 'nginx' || program === 'httpd')) return { type: 'built-in', program: 'web', args: [program] }
  // The command may name the program by its path in the image, such as /usr/local/bin/etcd, which the host does not have.
  const own = entry?.programs?.find((name) => program.endsWith(`/${name}`) && host.find(name))
  if (own) return { type: 'program', argv: [own, ...argv.slice(1)] }
  const applet = /^(?:(?:\/usr)?\/s?bin\/)?([^/]+)$/.exec(program)?.[1]
  const busybox = entry?.busybox && applet ? host.busybox(applet) : undefined
  if (busybox) return { type: 'program', argv: [busybox, applet ?? '', ...argv.slice(1)] }
  // Known images start and fail as in a real container (StartError); unknown ones cannot be pulled.
  return entry ? { type: 'program', argv } : { type: 'none', message: unmapped(image, program) }
}

const builtInPaths: Readonly<Record<string, BuiltInProgram>> = {
  '/agnhost': 'agnhost',
  agnhost: 'agnhost',
  '/pause': 'pause',
  '/hello': 'hello',
}

function unmapped(image: string, program?: string): string {
  return program === undefined
    ? `failed to pull and unpack image "${qualifiedImage(image)}": the process runtime pulls no images, has no stand-in for this one, and the container has no command. ${useOci}`
    : `failed to pull and unpack image "${qualifiedImage(image)}": the process runtime pulls no images, and "${program}" is not on this machine's PATH. ${useOci}`
}
