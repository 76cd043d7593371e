/** The agnhost commands that need no network. They print facts about the container's files and process, or generate log lines. */
import { spawn } from 'node:child_process'
import { randomBytes, randomInt } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Flags } from './flags.js'
import { fail, print } from './serve.js'

/** Prints its own command line. */
export const entrypointTester = (): void => print(`[${process.argv.slice(2).join(' ')}]`)

export const etcHosts = (): void => print(readFileSync('/etc/hosts', 'utf8'))

/** Prints the values of the first matching line in resolv.conf. */
export function resolvConf(keyword: 'search' | 'nameserver'): void {
  const line = readFileSync('/etc/resolv.conf', 'utf8')
    .split('\n')
    .find((each) => each.startsWith(keyword))
  if (line === undefined) fail('Could not find DNS search list!')
  print(line.split(' ').slice(1).join(','))
}

const pick = <T>(from: readonly T[]): T => from[randomInt(from.length)] as T

/** Writes --log-lines-total lines that look like API server logs, spread evenly over --run-duration. */
export async function logsGenerator(flags: Flags): Promise<void> {
  const total = flags.number('log-lines-total', flags.number('t', 0))
  const duration = flags.duration('run-duration') || flags.duration('d')
  if (!(total > 0)) fail('Invalid total number of lines: %d', total)
  if (!(duration > 0)) fail('Invalid duration: %s', flags.text('run-duration', '0s'))
  for (let id = 0; id < total; id++) {
    const path = `/api/v1/namespaces/${pick(['kube-system', 'default', 'ns'])}/pods/${randomBytes(2).toString('hex')}`
    const at = new Date().toISOString()
    const line = `${id} ${pick(['GET', 'POST', 'PUT'])} ${path} ${randomInt(200, 600)}`
    process.stderr.write(
      `I${at.slice(5, 10).replace('-', '')} ${at.slice(11, 23)}000 ${String(process.pid).padStart(7)} logs_generator.go:76] ${line}\n`,
    )
    await sleep(duration / total)
  }
}

/**
 * Prints the effective user of a setuid-root program, which is root unless no_new_privs is set. The original is itself setuid. This version
 * starts su(1) only to read its effective user.
 */
export function noNewPrivileges(): void {
  const child = spawn('su', ['-c', 'true'], { stdio: ['pipe', 'ignore', 'ignore'] })
  child.on('error', (error) => fail(error.message))
  child.on('spawn', () => {
    const [, , effective] = /^Uid:.*$/m.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))?.[0].split('\t') ?? []
    print(`Effective uid: ${effective}`)
    child.stdin.end()
  })
}
