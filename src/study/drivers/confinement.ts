/**
 * Runs a job in a process that can read only some files, and write none, with Node's permission model. That model does not hold for a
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
  /** The file that the job failed for, because it may not read it. */
  readonly denied?: string | undefined
  /** The file that the scenario of a teacher's lab tried to read. The job then has no result. */
  readonly deniedToScenario?: string | undefined
}

/** What the process sends. */
export type Report = { readonly counts: Counts } | { readonly result: ConfinedResult }

const entry = fileURLToPath(new URL('./submission-entry.js', import.meta.url))
/** Troupe's compiled modules. Not the whole package folder, because the submissions may be in it. */
const code = join(entry, '../../..')
/** A lab that reads more files than this is not searched further. */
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

/** Throws 'FileUnusable'. */
function flagsFor(readable: readonly string[]): string[] {
  if (whyUnconfined) return pnpFlags(process)
  const pattern = readable.find((path) => path.includes('*'))
  if (pattern) throw new CodedError('FileUnusable', `Cannot allow only "${pattern}": Node takes its "*" for a wildcard. Rename it.`)
  return [
    permissionFlag as string,
    ...[...new Set(readable)].map((path) => `--allow-fs-read=${path}`),
    // The model does not cover the files of node:sqlite.
    ...(hasFlag('--no-experimental-sqlite') ? ['--no-experimental-sqlite'] : []),
    // Before Node 22.15, a resolution hook needs a thread. The entry starts that one, and then disables Worker and module.register().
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

/** If a scenario is denied a file in its lab's folder, the job runs again with that file, unless it is among the `submissions`. */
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

/** A module, and where Node looks for its type. Node 20.19 must be allowed to look, even where there is no file. */
export const moduleFiles = (file: string): string[] => [
  file,
  ...above(file, 'package.json').filter((path) => lstatSync(path, { throwIfNoEntry: false })?.isFile() ?? true),
]

/** The folders in which Node looks for the packages that a module imports. */
const packageFolders = (file: string): string[] =>
  above(file, 'node_modules').flatMap((folder) => (existsSync(folder) ? [folder, realpathSync(folder)] : []))

/**
 * What every submission's process must read: Troupe, the installed packages, and a lab file with what it imports or reads. Those are found
 * by loading the lab alone, and allowing each file that it is denied. Throws 'FileUnusable' if that would include the submissions.
 */
export async function sharedFiles(
  nameOrFile: string,
  expected: LabSummary,
  submissions: string,
): Promise<{ readonly lab: string; readonly paths: string[] }> {
  const lab = isPath(nameOrFile) ? realpathSync(nameOrFile) : nameOrFile
  const paths = [code, ...[code, ...(isPath(lab) ? [lab] : [])].flatMap((path) => [...moduleFiles(path), ...packageFolders(path)])]
  const unusable = (why: string) => new CodedError('FileUnusable', `Cannot grade ${submissions} with each submission confined: ${why}`)
  for (const countMax = paths.length + labFilesMax; ; ) {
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
