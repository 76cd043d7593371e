/** Finds the submissions in a folder, and grades each with access to only its own files. */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { unreadable } from '../../kubernetes/client/drivers/user-file.js'
import type { Grade } from '../labs/grade.js'
import { accessOf, confinedRunner, contains, type LabAccess, moduleFiles, packageFolders } from './confinement.js'
import { type GradeRequest, type Grading, gradeFile, labOfSolution } from './grading.js'

export interface Submission {
  /** The name of its file or folder. */
  readonly name: string
  readonly file: string
}

export interface Marks extends Pick<Grade, 'score' | 'tests'> {
  /** Why the submission could not be graded. */
  readonly error?: string
}

/** The most modules and JSON files that a submission's folder may contain. */
const filesMax = 100

const isModule = (name: string): boolean => /\.[cm]?[jt]s$/.test(name)

export function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory()
  } catch {
    // The caller then loads the path as a file, which reports why it cannot be read.
    return false
  }
}

const isConsidered = (name: string): boolean => !name.startsWith('.') && name !== 'node_modules'

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder).filter(isConsidered)
  } catch (error) {
    throw unreadable(folder, error, 'the submissions')
  }
}

/**
 * Lists the submissions in a folder, and the names that are not submissions. A submission is a module, or a folder that should contain
 * `<labName>.mjs`. Throws 'FileUnusable'.
 */
export function findSubmissions(folder: string, labName: string, labFile: string): { submissions: Submission[]; skipped: string[] } {
  const submissions: Submission[] = []
  const skipped: string[] = []
  for (const name of namesIn(folder).sort()) {
    const path = join(folder, name)
    if (isFolder(path)) submissions.push({ name, file: join(path, `${labName}.mjs`) })
    else if (isModule(name) && resolve(path) !== resolve(labFile)) submissions.push({ name, file: path })
    else skipped.push(name)
  }
  return { submissions, skipped }
}

/** The modules and JSON files under a folder. A symbolic link is left out, because Node's permission model would follow it. */
const modulesIn = (folder: string): string[] =>
  readdirSync(folder, { withFileTypes: true })
    .filter(({ name }) => isConsidered(name))
    .flatMap((entry) => {
      const path = join(folder, entry.name)
      if (entry.isDirectory()) return modulesIn(path)
      return entry.isFile() && (isModule(entry.name) || entry.name.endsWith('.json')) ? [path] : []
    })

/**
 * Returns the real path of a submission's main module, followed by those of its other files. Throws 'FileUnusable'.
 *
 * A symbolic link directly in the class's folder is assumed to be the teacher's, and may point outside that folder. A link inside a
 * submission's folder is the student's, and may not point outside the submission.
 */
function filesOf(folder: string, { name, file }: Submission): [string, ...string[]] {
  const unusable = (why: string) => new CodedError('FileUnusable', `Cannot load the solution "${file}": ${why}`)
  if (!existsSync(file)) throw unusable('file not found')
  const all = realpathSync(folder)
  const own = realpathSync(join(folder, name))
  const main = realpathSync(file)
  const isLinkToOthers = own !== join(all, name) && (contains(all, own) || contains(own, all))
  if (isLinkToOthers || !contains(own, main)) throw unusable('it is a symbolic link to a file that is not its own')
  if (!statSync(main).isFile()) throw unusable('it is not a regular file')
  const others = own === main ? [] : modulesIn(own).filter((path) => path !== main)
  if (others.length >= filesMax) throw unusable(`its folder has more than ${filesMax} modules and JSON files`)
  return [main, ...others]
}

/** Returns the submission's `node_modules` folder, or an empty list if it is missing or a symbolic link points out of it. */
function packagesOf(submission: string): string[] {
  const folder = join(realpathSync(submission), 'node_modules')
  const staysInside = (path: string): boolean =>
    readdirSync(path, { withFileTypes: true }).every((entry) => {
      const inner = join(path, entry.name)
      if (entry.isSymbolicLink()) return existsSync(inner) && contains(folder, realpathSync(inner))
      return !entry.isDirectory() || staysInside(inner)
    })
  return isFolder(folder) && realpathSync(folder) === folder && staysInside(folder) ? [folder] : []
}

/** Throws 'FileUnusable' if the folder lies where every submission's process can read. */
export function checkOutOfReach(folder: string, { readable }: LabAccess): void {
  const around = readable.find((path) => contains(path, realpathSync(folder)))
  if (around)
    throw new CodedError(
      'FileUnusable',
      `Cannot grade ${folder} with each submission confined: it is inside ${around}, which the grader reads. Move it.`,
    )
}

/** Grades one submission of a class, and discards its output. `request.file` is the class's folder. */
export async function gradeSubmission(request: GradeRequest, submission: Submission, access: LabAccess): Promise<Marks> {
  try {
    const files = filesOf(request.file, submission)
    const readable = [...access.readable, ...files.flatMap(moduleFiles), ...packagesOf(join(request.file, submission.name))]
    const runner = confinedRunner({ ...access, readable, ownPaths: files, showsOutput: false }, request.file)
    const own = { ...request, lab: access.lab, file: files[0], runner }
    const { score, tests } = await gradeFile(own, await labOfSolution(own))
    return { score, tests }
  } catch (error) {
    if (codeOf(error) === 'StartFailed') throw error
    return { score: 0, tests: [], error: messageOf(error) }
  }
}

/** Prepares the grading of a single file, which may import what is in its folder. Throws as readLab() does. */
export async function confineSolution(request: GradeRequest): Promise<Grading> {
  const access = await accessOf(request.lab)
  if (!existsSync(request.file)) throw new CodedError('FileUnusable', `Cannot load the solution "${request.file}": file not found`)
  const file = realpathSync(request.file)
  const readable = [...access.readable, dirname(file), ...moduleFiles(file), ...packageFolders(file)]
  const runner = confinedRunner({ ...access, readable, ownPaths: [dirname(file)], showsOutput: true }, file)
  return { ...request, lab: access.lab, file, runner }
}
