/**
 * Runs a grading job under Node's permission model, so that it can read only some files and write none. That model does not apply to a
 * worker thread, so each job has a process of its own.
 */
import { fork } from 'node:child_process'
import { existsSync, lstatSync, realpathSync } from 'node:fs'
import Module from 'node:module'
import { dirname, isAbsolute, join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError, fromWire, messageOf } from '../../base/errors.js'
import { pnpFlags } from '../../base/node-flags.js'
import type { LabSummary } from '../labs/lab-file.js'
import { type Counts, failedJob, heapMiBMax, type Job, type JobResult, type JobRunner, type SearchProgress, watchJob } from './grader.js'
import { isPath } from './lesson-files.js'

export interface ConfinedResult extends JobResult {
  /** The file that the job was not allowed to read, if that is why it failed. */
  readonly denied?: string | undefined
  /** The file that a scenario of a teacher's lab was not allowed to read. The job then has no result. */
  readonly deniedToScenario?: string | undefined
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

function findObstacle(): string | undefined {
  if (!permissionFlag || process.versions['bun'] || process.versions['deno']) return "This runtime lacks Node's permission model"
  return pnpFlags(process).length > 0 ? "Yarn's Plug'n'Play does not work with Node's permission model" : undefined
}

export const whyUnconfined = findObstacle()

/** Whether `path` is `folder`, or lies under it. */
export function contains(folder: string, path: string): boolean {
  const way = relative(folder, path)
  return way.split(sep)[0] !== '..' && !isAbsolute(way)
}

/** Returns the Node flags that allow reading only the `readable` paths. Throws 'FileUnusable' if a path contains a `*`. */
function flagsFor(readable: readonly string[]): string[] {
  if (whyUnconfined) return pnpFlags(process)
  const pattern = readable.find((path) => path.includes('*'))
  if (pattern) throw new CodedError('FileUnusable', `Cannot allow only "${pattern}": Node takes its "*" for a wildcard. Rename it.`)
  return [
    permissionFlag as string,
    ...[...new Set(readable)].map((path) => `--allow-fs-read=${path}`),
    // The permission model does not cover the files that node:sqlite opens, so that module is turned off.
    ...(hasFlag('--no-experimental-sqlite') ? ['--no-experimental-sqlite'] : []),
    // Before Node 22.15, a resolution hook needs a thread. submission-entry starts that thread, and then disables Worker and
    // module.register().
    ...('registerHooks' in Module ? [] : ['--allow-worker']),
  ]
}

function runConfined(readable: readonly string[], job: Job, onProgress?: (progress: SearchProgress) => void): Promise<ConfinedResult> {
  const child = fork(entry, [JSON.stringify(job)], {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    execArgv: [...flagsFor(readable), `--max-old-space-size=${heapMiBMax}`],
    // NODE_OPTIONS could grant more, or preload a file that the process may not read.
    env: { ...process.env, NODE_OPTIONS: undefined },
  })
  let counts: Counts = { turns: 0, runs: 0, failures: 0 }
  let watchdog: NodeJS.Timeout
  return new Promise<ConfinedResult>((resolve, reject) => {
    watchdog = watchJob(job, () => counts, resolve, onProgress)
    // The submission can send messages too, of any shape.
    child.on('message', (report: Partial<{ counts: Counts; result: ConfinedResult }> | null) => {
      counts = report?.counts ?? counts
      if (report?.result) resolve(report.result)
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
 * Returns a runner whose jobs can read only the `readable` paths. If a lab's scenario is denied a file in the lab's folder, the job runs
 * again with access to that file, unless the file is among the `submissions`.
 */
export function confinedRunner(readable: readonly string[], submissions: string): JobRunner {
  const granted: string[] = []
  const belongsToLab = (path: string, lab = ''): boolean => {
    const real = existsSync(path) ? realpathSync(path) : path
    const others = realpathSync(submissions)
    return isPath(lab) && contains(dirname(lab), path) && !contains(others, real) && !contains(real, others)
  }
  return async (job, onProgress) => {
    for (;;) {
      const tried = [...granted]
      const { deniedToScenario: path, ...result } = await runConfined([...readable, ...tried], job, onProgress)
      if (result.error) throw fromWire(result.error)
      if (path === undefined) return result
      if (tried.includes(path) || tried.length >= labFilesMax || !belongsToLab(path, job.lab))
        throw new CodedError(
          'FileUnusable',
          `A scenario of the lab reads ${path}. When a class is graded, it can read up to ${labFilesMax} files in the lab's folder, outside the submissions.`,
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
const packageFolders = (file: string): string[] =>
  above(file, 'node_modules').flatMap((folder) => (existsSync(folder) ? [folder, realpathSync(folder)] : []))

/**
 * Returns the paths that every submission's process must read: Troupe, the installed packages, and the lab file with the files that it
 * imports or reads. It finds the lab's files by loading the lab repeatedly, and allowing the denied file each time. Throws 'FileUnusable'
 * if the paths would include the submissions.
 */
export async function sharedFiles(
  nameOrFile: string,
  expected: LabSummary,
  submissions: string,
): Promise<{ readonly lab: string; readonly paths: string[] }> {
  const lab = isPath(nameOrFile) ? realpathSync(nameOrFile) : nameOrFile
  const paths = [code, ...[code, ...(isPath(lab) ? [lab] : [])].flatMap((path) => [...moduleFiles(path), ...packageFolders(path)])]
  const unusable = (why: string) => new CodedError('FileUnusable', `Cannot grade ${submissions} with each submission confined: ${why}`)
  for (const countMax = paths.length + labFilesMax; ;) {
    const around = paths.find((path) => contains(path, realpathSync(submissions)))
    if (around) throw unusable(`it is inside ${around}, which the grader reads. Move it.`)
    const { lab: loaded, denied, error, checked } = await runConfined(paths, { type: 'lab', file: lab })
    if (loaded && JSON.stringify(loaded.tests) !== JSON.stringify(expected.tests))
      throw unusable('the lab then has other tests. Does it look for a file, and ignore the error?')
    if (loaded) return { lab, paths }
    if (!denied || paths.includes(denied)) throw unusable(error?.message ?? checked?.summary ?? 'the lab did not load')
    if (paths.length >= countMax) throw unusable(`the lab reads more than ${labFilesMax} files`)
    paths.push(denied)
  }
}
