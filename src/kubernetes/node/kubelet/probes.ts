/**
 * Probe scheduling and thresholds, and the Prober port for network probes. Exec probes go through the runtime. Messages follow upstream's
 * pkg/probe and pkg/kubelet/prober.
 */

import { asCheck, asHeartbeat, asTimer, type Clock, type Timer } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { Expansion } from '../../api/pods/expansion.js'
import type { Container, LifecycleHandler, Pod, Probe } from '../../api/types/core-v1.js'
import type { Runtime } from '../runtime/runtime.js'

export interface ProbeResult {
  readonly ok: boolean
  /** The error, or the probe's output. */
  readonly message: string
  /** The result counts neither as a success nor as a failure. */
  readonly isUnknown?: boolean
  /** The probe could not be run at all. Such a result is also unknown. */
  readonly isError?: boolean
  /** The server responded to an HTTPS request without TLS. */
  readonly isPlainHttp?: boolean
}

export interface HttpRequest {
  readonly scheme: string
  readonly host: string
  readonly port: number
  readonly path: string
  readonly headers: readonly { readonly name: string; readonly value: string }[]
  readonly timeoutMs: number
  /** A lifecycle hook's request, which succeeds with any status. */
  readonly isHook?: boolean
}

/** Performs network probes. Its methods never reject. */
export interface Prober {
  /** A simulated probe that has succeeded once need not be repeated. */
  readonly isConstant?: boolean
  /** Why a simulated container fails all its probes, if it does. */
  readonly failureOf?: ((pod: Pod, container: Container) => string | undefined) | undefined
  /** Succeeds for status 200 to 399. Certificates are not verified, and redirects to other hosts are not followed. */
  http(request: HttpRequest): Promise<ProbeResult>
  tcp(target: { readonly host: string; readonly port: number; readonly timeoutMs: number }): Promise<ProbeResult>
  /** grpc.health.v1.Health/Check. */
  grpc(target: { readonly host: string; readonly port: number; readonly service: string; readonly timeoutMs: number }): Promise<ProbeResult>
}

export interface ProbeTarget {
  readonly container: Container
  readonly containerId: string
  readonly podIp: string
}

export interface ProbePorts {
  readonly prober: Prober
  readonly runtime: Runtime
  readonly config?: Gates
}

const errored = (error: unknown): ProbeResult => ({ ok: false, message: messageOf(error), isUnknown: true, isError: true })

/** Runs a probe once. Never rejects. */
export function runProbe(probe: Probe, target: ProbeTarget, ports: ProbePorts): Promise<ProbeResult> {
  return attemptProbe(probe, target, ports).catch(errored)
}

async function attemptProbe(probe: Probe, target: ProbeTarget, ports: ProbePorts): Promise<ProbeResult> {
  const timeoutMs = (probe.timeoutSeconds ?? 1) * 1000
  if (probe.exec) {
    const literals = new Map(target.container.env?.map(({ name, value = '' }) => [name, value]))
    const expansion = new Expansion()
    return runExec(
      (probe.exec.command ?? []).map((text) => expansion.expand(text, literals)),
      timeoutMs,
      target,
      ports,
    )
  }
  if (probe.httpGet) return ports.prober.http(httpRequest(probe.httpGet, target, timeoutMs))
  if (probe.tcpSocket)
    return ports.prober.tcp({
      host: probe.tcpSocket.host || target.podIp,
      port: resolvePort(probe.tcpSocket.port, target.container),
      timeoutMs,
    })
  if (probe.grpc) return ports.prober.grpc({ host: target.podIp, port: probe.grpc.port, service: probe.grpc.service ?? '', timeoutMs })
  return { ok: true, message: '' }
}

/** Runs a postStart or preStop handler. Never rejects. The caller implements `sleep` handlers, which need the clock. */
export async function runHandler(
  handler: LifecycleHandler,
  target: ProbeTarget,
  ports: ProbePorts,
  timeoutMs: number,
): Promise<ProbeResult> {
  try {
    if (handler.exec) return await runExec(handler.exec.command ?? [], timeoutMs, target, ports)
    if (handler.httpGet)
      return await runHttpHook(ports.prober, { ...httpRequest(handler.httpGet, target, timeoutMs || 30_000), isHook: true })
    // The API accepts a tcpSocket handler for compatibility, but no kubelet runs it.
    return handler.tcpSocket ? errored('Cannot run handler: invalid handler: tcpSocket') : { ok: true, message: '' }
  } catch (error) {
    return errored(error)
  }
}

/** Old kubelets ignored a hook's scheme, so upstream repeats the request over HTTP, without its credentials and without an event. */
async function runHttpHook(prober: Prober, request: HttpRequest): Promise<ProbeResult> {
  const result = await prober.http(request)
  if (!result.isPlainHttp) return result
  const headers = request.headers.filter(({ name }) => name.toLowerCase() !== 'authorization')
  const retried = await prober.http({ ...request, scheme: 'http', headers })
  return retried.ok ? retried : result
}

async function runExec(
  command: readonly string[],
  timeoutMs: number,
  target: ProbeTarget,
  { runtime, config = {} }: ProbePorts,
): Promise<ProbeResult> {
  const { code, stdout, stderr, timedOut } = await runtime.execSync(target.containerId, command, timeoutMs)
  const text = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr)
  if (timedOut) {
    const message = `command timed out: ${JSON.stringify(command.join(' '))} timed out after ${timeoutMs / 1000}s`
    return { ok: false, message, ...(isGateOn('ExecProbeTimeout', config) ? {} : { isUnknown: true }) }
  }
  return { ok: code === 0, message: text.slice(0, 10 * 1024) }
}

function httpRequest(get: NonNullable<Probe['httpGet']>, { container, podIp }: ProbeTarget, timeoutMs: number): HttpRequest {
  const path = get.path || '/'
  return {
    scheme: (get.scheme ?? 'HTTP').toLowerCase(),
    host: get.host || podIp,
    port: resolvePort(get.port, container),
    path: path.startsWith('/') ? path : `/${path}`,
    headers: get.httpHeaders ?? [],
    timeoutMs,
  }
}

/** Resolves a port number or container port name. Throws upstream's error for an unknown name. */
function resolvePort(port: number | string, container: Container): number {
  if (typeof port === 'number') return port
  const declared = container.ports?.find(({ name }) => name === port)?.containerPort
  if (declared === undefined && !/^\d+$/.test(port)) throw new Error(`strconv.Atoi: parsing "${port}": invalid syntax`)
  return declared ?? Number(port)
}

const earlyRetryMs = 1_000

export interface ProbeLoop {
  cancel(): void
}

/** Runs a probe periodically and applies its success and failure thresholds. `failed` is called for each failed attempt. */
export function startProbeLoop(options: {
  readonly clock: Clock
  readonly probe: Probe
  /** Names the probe among the pending timers. */
  readonly what: string
  /** How long the container has run. initialDelaySeconds counts from its start. */
  readonly ageMs: number
  /** Without an initial delay, probe at once instead of after one period. That attempt counts only if it succeeds. */
  readonly eager: boolean
  /** Such as a simulated HTTP probe. */
  readonly cannotFail?: boolean | undefined
  readonly run: () => Promise<ProbeResult>
  /** Called whenever a threshold is met, so the same result can be reported repeatedly. */
  readonly onResult: (healthy: boolean) => void
  readonly failed: (message: string) => void
}): ProbeLoop {
  const { clock, probe } = options
  const periodMs = (probe.periodSeconds ?? 10) * 1000
  let timer: Timer | undefined
  let cancelled = false
  let successes = 0
  let failures = 0
  const tick = async (isEarly = false): Promise<void> => {
    const { ok, message, isUnknown } = await options.run()
    if (cancelled) return
    const isHealthy = ok && successes + 1 >= (probe.successThreshold ?? 1)
    // A liveness probe without a result will change nothing.
    const isIdle = isHealthy || (isUnknown && !options.eager)
    timer = clock.after(isEarly && !ok ? earlyRetryMs : periodMs, () => void tick(), isIdle ? asHeartbeat : asTimer(options.what))
    if (isUnknown || (isEarly && !ok)) return
    if (ok) {
      failures = 0
      if (++successes >= (probe.successThreshold ?? 1)) options.onResult(true)
      return
    }
    successes = 0
    options.failed(message)
    if (++failures >= (probe.failureThreshold ?? 3)) options.onResult(false)
  }
  const delayMs = (probe.initialDelaySeconds ?? 0) * 1000 || (options.eager ? 0 : periodMs)
  timer = clock.after(
    Math.max(0, delayMs - options.ageMs),
    () => void tick(delayMs === 0),
    options.eager ? asTimer(options.what) : asCheck(options.what, () => !options.cannotFail),
  )
  return {
    cancel() {
      cancelled = true
      timer?.cancel()
    },
  }
}
