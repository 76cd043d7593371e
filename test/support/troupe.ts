/** Runs the `troupe` command as a child process, and finds leftover processes. */
import { type ChildProcess, spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const main = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))

/** How long to wait for an exited process's output if another process holds its pipes open. */
const outputOpenMsMax = 2_000

export interface Exited {
  /** Exit status; undefined when a signal ended it. */
  readonly code: number | undefined
  readonly stdout: string
  readonly stderr: string
}

export interface Running {
  readonly child: ChildProcess
  readonly pid: number
  /** Returns the output so far. */
  stdout(): string
  stderr(): string
  readonly exited: Promise<Exited>
}

/** Starts `troupe ARGS` with `env` added to the test's environment. */
export function startTroupe(args: readonly string[], env: Readonly<Record<string, string>>): Running {
  const child = spawn(process.execPath, [main, ...args], { env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'pipe'] })
  let stdout = ''
  let stderr = ''
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    stdout += chunk
  })
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
    stderr += chunk
  })
  const exited = new Promise<Exited>((resolve, reject) => {
    child.once('error', reject)
    child.once('exit', (code) => {
      const end = () => resolve({ code: code ?? undefined, stdout, stderr })
      // Read the remaining output, but with a timeout: a leaked process may keep the pipes open, and the test must be able to detect it.
      const late = setTimeout(end, outputOpenMsMax)
      child.once('close', () => {
        clearTimeout(late)
        end()
      })
    })
  })
  return { child, pid: child.pid ?? 0, stdout: () => stdout, stderr: () => stderr, exited }
}

/** Runs `troupe ARGS` and waits for it to exit. */
export function troupe(args: readonly string[], env: Readonly<Record<string, string>>): Promise<Exited> {
  return startTroupe(args, env).exited
}

export interface Process {
  readonly pid: number
  readonly parent: number
  /** Start time in clock ticks since boot. Together with the PID, it identifies a process uniquely. */
  readonly start: string
  readonly command: string
}

/** Lists all processes on this machine except zombies (Linux, proc(5)). */
export function processes(): Process[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      try {
        const stat = readFileSync(`/proc/${name}/stat`, 'utf8')
        const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
        if (fields[0] === 'Z' || fields[0] === 'X') return []
        const command = readFileSync(`/proc/${name}/cmdline`, 'utf8').replaceAll('\0', ' ').trim()
        return [{ pid: Number(name), parent: Number(fields[1]), start: fields[19] ?? '', command }]
      } catch {
        // The process exited while it was being read.
        return []
      }
    })
}

/** Returns a process and all its descendants. */
export function familyOf(pid: number): Process[] {
  const all = processes()
  const family = all.filter((one) => one.pid === pid)
  for (const member of family) family.push(...all.filter(({ parent }) => parent === member.pid))
  return family
}

/** Like familyOf(), but omits forks that have not called exec. Between fork and exec, a child has its parent's command line. */
export function programsOf(pid: number): Process[] {
  const family = familyOf(pid)
  const commands = new Map(family.map((one) => [one.pid, one.command]))
  return family.filter(({ parent, command }) => commands.get(parent) !== command)
}

/** Returns the given processes that are still running. */
export function survivors(of: readonly Process[]): Process[] {
  const now = new Map(processes().map((one) => [one.pid, one]))
  return of.filter(({ pid, start }) => now.get(pid)?.start === start)
}
