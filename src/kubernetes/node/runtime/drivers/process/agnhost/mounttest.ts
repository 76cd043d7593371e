/** `agnhost mounttest` creates files on volumes, and prints their content, owner and permissions. */
import { readFileSync, statfsSync, statSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Flags } from './flags.js'
import { print } from './serve.js'

const newFile = 'mount-tester new file\n'
/** TMPFS_MAGIC of statfs(2). */
const tmpfs = 0x01021994

/** Runs the requested operations in a fixed order, so that files are created before they are inspected. Exits with 1 if any fails. */
export async function mounttest(flags: Flags): Promise<void> {
  let failed = false
  const run = (flag: string, errorPrefix: string, act: (path: string) => void) => {
    const path = flags.text(flag)
    if (!path) return
    try {
      act(path)
    } catch (error) {
      print(`${errorPrefix} "${path}": ${(error as Error).message}`)
      failed = true
    }
  }
  const read = (path: string) => print(`content of file "${path}": ${readFileSync(path, 'utf8')}`)

  process.umask(0)
  run('fs_type', 'error from statfs of', (path) => {
    const { type } = statfsSync(path)
    print(`mount type of "${path}": ${type === tmpfs ? 'tmpfs' : type}`)
  })
  for (const mode of ['0644', '0666', '0660', '0777'])
    run(`new_file_${mode}`, 'error writing new file', (path) => {
      writeFileSync(path, newFile, { mode: Number.parseInt(mode, 8) })
      read(path)
    })
  run('file_mode', 'error from stat of', (path) => print(`mode of file "${path}": ${modeOf(path)}`))
  run('file_perm', 'error from stat of', (path) => print(`perms of file "${path}": -${permissions(statSync(path).mode)}`))
  run('file_owner', 'error from stat of', (path) => {
    const { uid, gid } = statSync(path)
    print(`owner UID of "${path}": ${uid}\nowner GID of "${path}": ${gid}`)
  })
  run('file_content', 'error reading file content for', read)
  const watched = flags.text('file_content_in_loop')
  if (watched) failed = !(await pollFile(watched, flags.number('retry_time', 180), flags.on('break_on_expected_content', true))) || failed
  process.exit(failed ? 1 : 0)
}

/**
 * Prints a file's content every two seconds, until the time is up or, with `untilNew`, it has the expected content. Returns whether the
 * last read succeeded.
 */
async function pollFile(path: string, seconds: number, untilNew: boolean): Promise<boolean> {
  let found = false
  for (const end = performance.now() + seconds * 1000; performance.now() < end; await sleep(2000)) {
    try {
      const text = readFileSync(path, 'utf8')
      found = true
      print(`content of file "${path}": ${text}`)
      if (!untilNew) continue
      if (text === newFile) break
      print(`Unexpected content. Expected: ${newFile}. Retrying`)
    } catch (error) {
      found = false
      print(`Error reading file ${path}: ${(error as Error).message}, retrying`)
    }
  }
  return found
}

function permissions(mode: number): string {
  return [...'rwxrwxrwx'].map((letter, i) => (mode & (0o400 >> i) ? letter : '-')).join('')
}

/** Formats a mode as Go's FileMode does: type and special bits, then permissions. */
function modeOf(path: string): string {
  const stat = statSync(path)
  const marks = [stat.isDirectory() && 'd', stat.mode & 0o4000 && 'u', stat.mode & 0o2000 && 'g', stat.mode & 0o1000 && 't']
  return (marks.filter(Boolean).join('') || '-') + permissions(stat.mode)
}
