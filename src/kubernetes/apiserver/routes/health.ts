/**
 * Serves /healthz, /livez and /readyz, each as a whole or per named check (apiserver/pkg/server/healthz). livez has the checks that a
 * restart could fix, and readyz those that decide whether to send traffic.
 */
import type { HandlerResult } from '../pipeline/request.js'

export interface HealthCheck {
  readonly name: string
  readonly of: readonly ('healthz' | 'livez' | 'readyz')[]
  /** Throws or rejects if the check fails. */
  readonly check: () => Promise<void> | void
}

const encoder = new TextEncoder()
const textHeaders = { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' }

/** Whether the path is a health endpoint or one of its checks. */
export function isHealthPath(path: string): boolean {
  return /^\/(healthz|livez|readyz)(\/|$)/.test(path)
}

/** Serves a health path. Returns undefined for an unknown check. */
export async function serveHealth(
  path: string,
  query: URLSearchParams,
  checks: readonly HealthCheck[],
): Promise<HandlerResult | undefined> {
  const [, endpoint = '', ...rest] = path.split('/')
  const applicable = checks.filter(({ of }) => of.some((one) => one === endpoint))
  if (rest.length > 0) return oneCheck(applicable.find((check) => check.name === rest.join('/')))
  const excluded = new Set(query.getAll('exclude'))
  const results = await Promise.all(
    applicable.map(async (check) => ({ name: check.name, problem: excluded.has(check.name) ? undefined : await problemOf(check) })),
  )
  const failed = results.some(({ problem }) => problem !== undefined)
  if (!failed && !query.has('verbose')) return text(200, 'ok')
  const lines = results.map(({ name: one, problem }) => {
    if (excluded.has(one)) return `[+]${one} excluded: ok\n`
    return problem === undefined ? `[+]${one} ok\n` : `[-]${one} failed: reason withheld\n`
  })
  const unmatched = [...excluded].filter((one) => !applicable.some((check) => check.name === one))
  if (unmatched.length > 0)
    lines.push(`warn: some health checks cannot be excluded: no matches for ${unmatched.map((one) => JSON.stringify(one)).join(',')}\n`)
  return text(failed ? 500 : 200, `${lines.join('')}${endpoint} check ${failed ? 'failed' : 'passed'}\n`)
}

/** Renders the checks for /metrics/slis (component-base/metrics/prometheus/slis). */
export async function healthMetrics(checks: readonly HealthCheck[]): Promise<string> {
  const lines = [
    '# HELP kubernetes_healthcheck This metric records the result of a single healthcheck.',
    '# TYPE kubernetes_healthcheck gauge',
  ]
  for (const check of checks) {
    const value = (await problemOf(check)) === undefined ? 1 : 0
    for (const type of check.of) lines.push(`kubernetes_healthcheck{name=${JSON.stringify(check.name)},type="${type}"} ${value}`)
  }
  return `${lines.join('\n')}\n`
}

async function oneCheck(check: HealthCheck | undefined): Promise<HandlerResult | undefined> {
  const problem = check && (await problemOf(check))
  if (problem !== undefined) return text(500, `internal server error: ${problem}\n`)
  return check && { type: 'bytes', code: 200, headers: { 'content-type': textHeaders['content-type'] }, body: encoder.encode('ok') }
}

async function problemOf({ check }: HealthCheck): Promise<string | undefined> {
  try {
    await check()
    return undefined
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

function text(code: number, body: string): HandlerResult {
  return { type: 'bytes', code, headers: textHeaders, body: encoder.encode(body) }
}
