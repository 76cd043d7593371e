/** Validates a container's probes and lifecycle hooks. */
import type { HTTPGetAction, Lifecycle, LifecycleHandler, PodSpec, Probe } from '../../types/core-v1.js'
import { nonNegative, oneOf, portNumber, portOrName, type UnionValidators, validateString, validateUnion } from '../checks.js'
import { errorsOf, type FieldError, type FieldPath, forbiddenField, invalid, required } from '../field-path.js'
import { isHttpHeaderName } from '../names.js'

type Handler = Pick<Probe & LifecycleHandler, 'exec' | 'httpGet' | 'tcpSocket' | 'grpc' | 'sleep'>

/** The Pod's terminationGracePeriodSeconds, which limits a sleep action. */
type Grace = number | bigint | undefined

const handlers = (grace: Grace): UnionValidators<Handler> => ({
  exec: ({ command }, path) => (command?.length ? [] : [required(path.child('command'))]),
  httpGet: validateHttpGet,
  tcpSocket: ({ port }, path) => portOrName(port, path.child('port')),
  grpc: ({ port }, path) => portNumber(port, path.child('port')),
  sleep: ({ seconds = 0 }, path) =>
    grace === undefined || (seconds >= 0 && seconds <= grace)
      ? []
      : [invalid(path, seconds, `must be non-negative and less than terminationGracePeriodSeconds (${grace})`)],
})

function validateHandler(handler: Handler, path: FieldPath, grace: Grace): FieldError[] {
  const found = validateUnion(handler, path, handlers(grace), { extraMemberMessage: 'may not specify more than 1 handler type' })
  return found.given === 0 ? [required(path, 'must specify a handler type')] : found.errors
}

function validateHttpGet({ path: target, port, scheme, httpHeaders }: HTTPGetAction, path: FieldPath): FieldError[] {
  return [
    ...(target ? [] : [required(path.child('path'))]),
    ...portOrName(port, path.child('port')),
    ...oneOf(scheme, path.child('scheme'), ['HTTP', 'HTTPS']),
    ...errorsOf(httpHeaders ?? [], ({ name = '' }) => validateString(name, path.child('httpHeaders'), isHttpHeaderName)),
  ]
}

/** Validates all probes of the container at `path`. */
export function validateProbes(
  {
    livenessProbe,
    readinessProbe,
    startupProbe,
  }: { readonly livenessProbe?: Probe | undefined; readonly readinessProbe?: Probe | undefined; readonly startupProbe?: Probe | undefined },
  path: FieldPath,
  grace: Grace,
): FieldError[] {
  return [
    ...validateRestartingProbe(livenessProbe, path.child('livenessProbe'), grace),
    ...validateReadiness(readinessProbe, path.child('readinessProbe'), grace),
    ...validateRestartingProbe(startupProbe, path.child('startupProbe'), grace),
  ]
}

/** Liveness and startup probes must have a successThreshold of 1. */
function validateRestartingProbe(probe: Probe | undefined, path: FieldPath, grace: Grace): FieldError[] {
  if (!probe) return []
  const errors = validateProbe(probe, path, grace)
  return probe.successThreshold === 1
    ? errors
    : [...errors, invalid(path.child('successThreshold'), probe.successThreshold ?? 0, 'must be 1')]
}

function validateReadiness(probe: Probe | undefined, path: FieldPath, grace: Grace): FieldError[] {
  if (!probe) return []
  const seconds = probe.terminationGracePeriodSeconds
  const errors = validateProbe(probe, path, grace)
  return seconds === undefined
    ? errors
    : [...errors, invalid(path.child('terminationGracePeriodSeconds'), seconds, 'must not be set for readinessProbes')]
}

function validateProbe(probe: Probe, path: FieldPath, grace: Grace): FieldError[] {
  const counts = ['initialDelaySeconds', 'timeoutSeconds', 'periodSeconds', 'successThreshold', 'failureThreshold'] as const
  const seconds = probe.terminationGracePeriodSeconds
  return [
    ...validateHandler(probe, path, grace),
    ...counts.flatMap((name) => nonNegative(probe[name], path.child(name))),
    ...(seconds !== undefined && seconds <= 0
      ? [invalid(path.child('terminationGracePeriodSeconds'), seconds, 'must be greater than 0')]
      : []),
  ]
}

export function validateLifecycle(lifecycle: Lifecycle | undefined, path: FieldPath, grace: Grace, os: PodSpec['os']): FieldError[] {
  if (!lifecycle) return []
  return [
    ...(lifecycle.postStart ? validateHandler(lifecycle.postStart, path.child('postStart'), grace) : []),
    ...(lifecycle.preStop ? validateHandler(lifecycle.preStop, path.child('preStop'), grace) : []),
    ...(lifecycle.stopSignal === undefined ? [] : validateStopSignal(lifecycle.stopSignal, path.child('stopSignal'), os)),
  ]
}

const realTime = (from: string, sign: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${from}${sign}${i + 1}`)
const linuxSignals = [
  ...'ABRT ALRM BUS CHLD CLD CONT FPE HUP ILL INT IO IOT KILL PIPE POLL PROF PWR QUIT SEGV STKFLT STOP SYS TERM TRAP TSTP TTIN TTOU URG USR1 USR2 VTALRM WINCH XCPU XFSZ RTMIN RTMAX'
    .split(' ')
    .map((name) => `SIG${name}`),
  ...realTime('SIGRTMIN', '+', 15),
  ...realTime('SIGRTMAX', '-', 14),
].sort()

function validateStopSignal(signal: string, path: FieldPath, os: PodSpec['os']): FieldError[] {
  if (!os) return [forbiddenField(path, 'may not be set for containers with empty `spec.os.name`')]
  if (os.name === 'windows') return oneOf(signal, path, ['SIGKILL', 'SIGTERM'])
  return os.name === 'linux' ? oneOf(signal, path, linuxSignals) : []
}
