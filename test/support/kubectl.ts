/**
 * Finds and runs kubectl for tests. The lookup order is $KUBECTL, a kubectl.1.32 next to the kubectl on the PATH, then the kubectl on the
 * PATH. If none exists, tests skip with `noKubectl`, or fail if TROUPE_REQUIRE_TOOLS is set.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { accessSync, constants, realpathSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}

/** Returns the path of kubectl, or undefined if it is not installed. */
export function kubectlPath(): string | undefined {
  const asked = process.env['KUBECTL']
  if (asked) return asked
  const found = (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((dir) => join(dir, 'kubectl'))
    .find(isExecutable)
  if (!found) return undefined
  const known = join(dirname(realpathSync(found)), 'kubectl.1.32')
  return isExecutable(known) ? known : found
}

/** A value for tap's `skip`: the reason if kubectl is missing and not required, otherwise false. */
export function noKubectl(): string | false {
  return kubectlPath() || process.env['TROUPE_REQUIRE_TOOLS']
    ? false
    : 'kubectl is missing: put kubectl 1.32 or newer on the PATH, or set KUBECTL'
}

let minor: number | undefined

/** Returns kubectl's minor version. Debian ships 1.20, which lacks newer features and requests APIs that have been removed. */
export function kubectlMinor(): number {
  const path = kubectlPath()
  if (!path) return 0
  minor ??= Number.parseInt(
    JSON.parse(execFileSync(path, ['version', '--client', '-o', 'json'], { encoding: 'utf8' })).clientVersion.minor,
    10,
  )
  return minor
}

export interface Ran {
  /** The exit status, or 128 if a signal ended the process. */
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

export interface RunOptions {
  /** Text written to standard input. */
  readonly input?: string
  /** Path of the kubeconfig. */
  readonly kubeconfig: string
}

/** Starts kubectl without waiting for it. The caller must stop it. Throws if kubectl is not installed. */
export function startKubectl(args: readonly string[], { input, kubeconfig }: RunOptions): ChildProcess {
  const path = kubectlPath()
  if (!path) throw new Error('Cannot run kubectl: there is none on the PATH')
  // By default the discovery cache is in the home directory and keyed by address. Clusters must not share it.
  const child = spawn(path, [`--cache-dir=${dirname(kubeconfig)}/kubectl-cache`, ...args], {
    env: { ...process.env, KUBECONFIG: kubeconfig },
  })
  child.stdin.on('error', () => {})
  child.stdin.end(input ?? '')
  return child
}

/** Runs kubectl and waits for it to exit. */
export function run(args: readonly string[], options: RunOptions): Promise<Ran> {
  return new Promise((resolve, reject) => {
    const child = startKubectl(args, options)
    const out: Buffer[] = []
    const err: Buffer[] = []
    child.stdout?.on('data', (chunk: Buffer) => out.push(chunk))
    child.stderr?.on('data', (chunk: Buffer) => err.push(chunk))
    child.once('error', reject)
    child.once('close', (code) =>
      resolve({ code: code ?? 128, stdout: Buffer.concat(out).toString(), stderr: Buffer.concat(err).toString() }),
    )
  })
}

/** Runs kubectl command lines against one cluster. Each line is split into arguments at spaces. */
export interface Shell {
  run(line: string, input?: string): Promise<Ran>
  /** Returns the command's stdout. Throws if the command fails. */
  ok(line: string, input?: string): Promise<string>
  /** Returns the stderr of a command that is expected to fail, or 'succeeded' if it does not. */
  refused(line: string): Promise<string>
}

export function shellFor(kubeconfig: string): Shell {
  const runLine = (line: string, input?: string) => run(line.split(' '), { kubeconfig, ...(input === undefined ? {} : { input }) })
  return {
    run: runLine,
    async ok(line, input) {
      const { code, stdout, stderr } = await runLine(line, input)
      if (code !== 0) throw new Error(`kubectl ${line}: ${code}\n${stdout}${stderr}`)
      return stdout
    },
    async refused(line) {
      const { code, stderr } = await runLine(line)
      return code === 0 ? 'succeeded' : stderr
    },
  }
}
