/** Runs the user's own `git`. Nothing here changes their working tree, index or references. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, resolve, sep } from 'node:path'
import { promisify } from 'node:util'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { isNotInstalled } from '../../../../base/machine/host-tools.js'

const timeoutMs = 120_000

/** The nearest folder that has `.git`. */
export function gitRootOf(path: string): string | undefined {
  const folder = resolve(path)
  if (existsSync(join(folder, '.git'))) return folder
  return dirname(folder) === folder ? undefined : gitRootOf(dirname(folder))
}

async function git(folder: string, args: readonly string[], signal: AbortSignal | undefined, variables = {}): Promise<string> {
  // Drop the variables that Git sets when Troupe runs in a Git hook, because they would select the hook's repository.
  const { GIT_DIR: _dir, GIT_WORK_TREE: _tree, GIT_INDEX_FILE: _index, ...inherited } = process.env
  const env = { ...inherited, GIT_TERMINAL_PROMPT: '0', GIT_LFS_SKIP_SMUDGE: '1', GIT_ALLOW_PROTOCOL: 'https:http:ssh:git', ...variables }
  const options = { cwd: folder, env, timeout: timeoutMs, windowsHide: true, signal: signal && AbortSignal.any([signal]) }
  try {
    return (await promisify(execFile)('git', args, options)).stdout.trim()
  } catch (cause) {
    const { killed, stderr } = cause as { killed?: boolean; stderr?: string }
    const problem = killed ? `git did not finish in ${timeoutMs / 1_000} s` : stderr?.trim() || messageOf(cause)
    throw new CodedError('FileUnusable', isNotInstalled('git', cause) ? 'git is not on the PATH' : problem, { cause })
  }
}

/** Reduces the HTTPS and SSH addresses of a repository to one form, such as `github.com/owner/name`. */
export const normalizedUrl = (url: string): string =>
  url
    .toLowerCase()
    .replace(/^[a-z+]+:\/\//, '')
    .replace(/^[^@/]*@/, '')
    .replace(/:(\d+\/)?/, '/')
    .replace(/(\.git)?\/*$/, '')

export async function remotesOf(root: string, signal: AbortSignal | undefined): Promise<string[]> {
  const lines = await git(root, ['config', '--get-regexp', '^remote\\..*\\.url$'], signal).catch(() => '')
  return lines.split('\n').flatMap((line) => line.split(' ').slice(1, 2).map(normalizedUrl))
}

/** Writes the files of a revision to the folder `to`. Throws 'InvalidOption', with `option` as the name of the option. */
export async function exportRevision(root: string, revision: string, to: string, option: string, signal?: AbortSignal): Promise<void> {
  const refuse = (problem: string): never => {
    throw new CodedError('InvalidOption', `Cannot use ${option}: ${problem}`, { details: { option: 'base' } })
  }
  await git(root, ['rev-parse', '--git-dir'], signal).catch((error: unknown) => refuse(messageOf(error)))
  const tree = await git(root, ['rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{tree}`], signal).catch(() =>
    refuse(`the repository has no revision "${revision}". A shallow clone may lack it, as after actions/checkout without fetch-depth: 0`),
  )
  // An empty .git marks the copy as a repository, so that its links are confined to it.
  await mkdir(join(to, '.git'), { recursive: true })
  const ownIndex = { GIT_INDEX_FILE: `${to}.index` }
  const settings = ['core.sparseCheckout', 'core.splitIndex', 'core.fsmonitor'].flatMap((name) => ['-c', `${name}=false`])
  await git(root, [...settings, 'read-tree', tree], signal, ownIndex)
  await git(root, [...settings, 'checkout-index', '--all', `--prefix=${to}${sep}`], signal, ownIndex)
}

/** Downloads one revision of a repository into the empty folder `to`. */
export async function fetchRevision(url: string, revision: string, to: string, signal: AbortSignal | undefined): Promise<void> {
  await git(to, ['init', '--quiet', '--template='], signal)
  await git(to, ['fetch', '--quiet', '--depth=1', '--', url, revision], signal)
  await git(to, ['checkout', '--quiet', 'FETCH_HEAD'], signal)
}

export async function tagsOf(url: string, signal: AbortSignal | undefined): Promise<string[]> {
  return (await git(tmpdir(), ['ls-remote', '--tags', '--refs', '--', url], signal)).match(/(?<=\trefs\/tags\/).*/g) ?? []
}
