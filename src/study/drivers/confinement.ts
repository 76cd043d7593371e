/**
 * Runs each grading job in a process of its own, in which lockdown.ts and submission-hooks.ts keep the submission away from the grader and
 * from Node. As a second barrier, that process lacks the teacher's environment, and Node's permission model lets it read only some files.
 */
import { fork } from 'node:child_process'
import { existsSync, lstatSync, realpathSync } from 'node:fs'
import Module from 'node:module'
import { dirname, isAbsolute, join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError, fromWire, messageOf } from '../../base/errors.js'
import { startReaper } from '../../base/machine/reaper.js'
import { pnpFlags } from '../../base/node-flags.js'
import type { LabSummary } from '../labs/lab-file.js'
import { type Counts, failedJob, heapMiBMax, type Job, type JobResult, type JobRunner, type SearchProgress, watchJob } from './grader.js'
import { readLab } from './grading.js'
import { isPath } from './lesson-files.js'

export interface ConfinedResult extends JobResult {
  /** The file that the job was not allowed to read, if that is why it failed. */
  readonly denied?: string | undefined
  /** The file that a scenario of a teacher's lab was not allowed to read. The job then has no result. */
  readonly deniedToScenario?: string | undefined
  /** The environment variables that a lab has read while it loaded. */
  readonly variables?: readonly string[]
}

/** What every job of a lab needs. */
export interface LabAccess {
  /** The name of a built-in lab, or the real path of a lab file. */
  readonly lab: string | undefined
  readonly readable: readonly string[]
  /** The names of environment variables. */
  readonly variables: readonly string[]
}

export interface Confinement extends Omit<LabAccess, 'lab'> {
  /** The files and folders that the submission may import, besides packages. */
  readonly ownPaths: readonly string[]
  /** Whether what the code prints goes to standard error. */
  readonly showsOutput: boolean
}

/** The message that starts the child process's work. */
export interface Order {
  readonly job: Job
  readonly ownPaths: readonly string[]
  readonly labVariables: readonly string[]
}

/** A message from the child process: its progress so far, or its result. */
export type Report = { readonly counts: Counts } | { readonly result: ConfinedResult }

const entry = fileURLToPath(new URL('./submission-entry.js', import.meta.url))
/** The folder of Troupe's compiled modules. The rest of the package folder is not readable, because the submissions may be in it. */
const code = join(entry, '../../..')
/** The most files that a lab can be granted. Each is found by running the job again, so a lab that reads more is refused. */
const labFilesMax = 100

const hasFlag = (flag: string): boolean => process.allowedNodeEnvironmentFlags.has(flag)
/** The flag lost its prefix in Node 22.13. */
const permissionFlag = ['--permission', '--experimental-permission'].find(hasFlag)

/** What Node itself may need to start. */
const startVariables = ['LD_LIBRARY_PATH', 'DYLD_LIBRARY_PATH', 'ELECTRON_RUN_AS_NODE']

/** Whether `path` is `folder`, or lies under it. */
export function contains(folder: string, path: string): boolean {
  const way = relative(folder, path)
  return way.split(sep)[0] !== '..' && !isAbsolute(way)
}

/**
 * Returns the Node flags that allow reading only the `readable` paths. Throws 'FileUnusable' if a path contains a `*`, and 'StartFailed' in
 * another runtime than Node.
 */
function permissionFlags(readable: readonly string[]): string[] {
  if (!permissionFlag || process.versions['bun'] || process.versions['deno'])
    throw new CodedError('StartFailed', 'Cannot confine a submission in this runtime. Run "troupe study grade" with Node')
  // Yarn's Plug'n'Play does not work with the permission model.
  if (pnpFlags(process).length > 0) return pnpFlags(process)
  const pattern = readable.find((path) => path.includes('*'))
  if (pattern) throw new CodedError('FileUnusable', `Cannot allow only "${pattern}": Node takes its "*" for a wildcard. Rename it.`)
  return [
    permissionFlag,
    ...[...new Set(readable)].map((path) => `--allow-fs-read=${path}`),
    // The permission model does not cover the files that node:sqlite opens, so that module is turned off.
    ...(hasFlag('--no-experimental-sqlite') ? ['--no-experimental-sqlite'] : []),
    // Before Node 22.15, module hooks need a thread.
    ...('registerHooks' in Module ? [] : ['--allow-worker']),
  ]
}

function environmentWith(variables: readonly string[]): NodeJS.ProcessEnv {
  // NODE_OPTIONS could grant more, or preload a file that the process may not read.
  const names = [...startVariables, ...variables].filter((name) => name !== 'NODE_OPTIONS')
  return Object.fromEntries(names.map((name) => [name, process.env[name]]))
}

function runConfined(confinement: Confinement, job: Job, onProgress?: (progress: SearchProgress) => void): Promise<ConfinedResult> {
  const { readable, variables, ownPaths, showsOutput } = confinement
  const child = fork(entry, [], {
    stdio: ['ignore', showsOutput ? 'pipe' : 'ignore', 'ignore', 'ipc'],
    execArgv: [
      ...permissionFlags(readable),
      `--max-old-space-size=${heapMiBMax}`,
      // Code that eval() compiles has no URL by which the module hooks could know whose it is.
      '--disallow-code-generation-from-strings',
      '--zero-fill-buffers',
    ],
    env: environmentWith(variables),
  })
  // A process in an endless loop cannot notice that this one has died. It gets its job only after the reaper has started.
  const reaper = child.pid === undefined ? undefined : startReaper(child.pid)
  child.once('exit', () => reaper?.kill('SIGKILL'))
  child.stdout?.on('data', (text: Buffer) => process.stderr.write(text))
  let counts: Counts = { turns: 0, runs: 0, failures: 0 }
  let watchdog: NodeJS.Timeout
  return new Promise<ConfinedResult>((resolve, reject) => {
    watchdog = watchJob(job, () => counts, resolve, onProgress)
    child.once('spawn', () => child.send({ job, ownPaths, labVariables: variables } satisfies Order, () => {}))
    child.on('message', (report: Report) => {
      if ('result' in report) resolve(report.result)
      else counts = report.counts
    })
    child.on('error', (cause) =>
      reject(new CodedError('StartFailed', `Cannot start a process for grading: ${messageOf(cause)}`, { cause })),
    )
    child.on('close', (code, signal) => {
      const hint = signal ? `Does it need more than ${heapMiBMax} MiB?` : 'Does the code call process.exit()?'
      resolve(failedJob(`The process that graded it ended with ${signal ?? `code ${code}`}. ${hint}`))
    })
  }).finally(() => {
    clearInterval(watchdog)
    child.kill('SIGKILL')
  })
}

/**
 * Returns a runner of confined jobs. If a lab's scenario is denied a file in the lab's folder, the job runs again with access to that file,
 * unless the file is among the `submissions`.
 */
export function confinedRunner(confinement: Confinement, submissions: string): JobRunner {
  const granted: string[] = []
  const belongsToLab = (path: string, lab = ''): boolean => {
    const real = existsSync(path) ? realpathSync(path) : path
    const others = realpathSync(submissions)
    return isPath(lab) && contains(dirname(lab), path) && !contains(others, real) && !contains(real, others)
  }
  return async (job, onProgress) => {
    for (;;) {
      const tried = [...granted]
      const readable = [...confinement.readable, ...tried]
      const { deniedToScenario: path, ...result } = await runConfined({ ...confinement, readable }, job, onProgress)
      if (result.error) throw fromWire(result.error)
      if (path === undefined) return result
      if (tried.includes(path) || tried.length >= labFilesMax || !belongsToLab(path, job.lab))
        throw new CodedError(
          'FileUnusable',
          `A scenario of the lab reads ${path}. It can read up to ${labFilesMax} files in the lab's folder, outside the submissions.`,
        )
      granted.push(path)
    }
  }
}

/** The path of `name` in each ancestor folder of `path`. */
const above = (path: string, name: string): string[] =>
  dirname(path) === path ? [] : [join(dirname(path), name), ...above(dirname(path), name)]

/**
 * Returns a module's path, and each package.json that Node may read to find the module's type. Node 20.19 needs permission for those paths
 * even where no file exists.
 */
export const moduleFiles = (file: string): string[] => [
  file,
  ...above(file, 'package.json').filter((path) => lstatSync(path, { throwIfNoEntry: false })?.isFile() ?? true),
]

/** The folders in which Node looks for the packages that a module imports. */
export const packageFolders = (file: string): string[] =>
  above(file, 'node_modules').flatMap((folder) => (existsSync(folder) ? [folder, realpathSync(folder)] : []))

/**
 * Returns what every submission's process needs: Troupe, the installed packages, and the lab file with the files and variables that it
 * reads. It finds the lab's files by loading the lab repeatedly, and allowing the denied file each time. Throws as readLab() does.
 */
export async function accessOf(nameOrFile: string | undefined, expected?: LabSummary): Promise<LabAccess> {
  const neededBy = (path: string): string[] => [...moduleFiles(path), ...packageFolders(path)]
  const readable = neededBy(code)
  if (nameOrFile === undefined || !isPath(nameOrFile)) return { lab: nameOrFile, readable, variables: [] }
  const { tests } = expected ?? (await readLab(nameOrFile))
  const lab = realpathSync(nameOrFile)
  readable.push(...neededBy(lab))
  const unusable = (why: string) => new CodedError('FileUnusable', `Cannot confine the submissions for ${nameOrFile}: ${why}`)
  for (const countMax = readable.length + labFilesMax; ;) {
    const confinement = { readable, variables: Object.keys(process.env), ownPaths: [], showsOutput: false }
    const { lab: loaded, variables = [], denied, error, checked } = await runConfined(confinement, { type: 'lab', file: lab })
    if (loaded && JSON.stringify(loaded.tests) !== JSON.stringify(tests))
      throw unusable('the lab then has other tests. Does it look for a file, and ignore the error?')
    if (loaded) return { lab, readable, variables }
    if (!denied || readable.includes(denied)) throw unusable(error?.message ?? checked?.summary ?? 'the lab did not load')
    if (readable.length >= countMax) throw unusable(`the lab reads more than ${labFilesMax} files`)
    readable.push(denied)
  }
}
