/** The program behind the scripts of `troupe envtest`. Arguments: the script's name, its Settings as JSON, and its own arguments. */
import { CodedError, messageOf } from '../../base/errors.js'
import { defaultKubernetesVersion } from '../../base/kubernetes-version.js'
import { exitCodeOf, exitCodes } from '../exit-codes.js'
import type { Settings } from './launchers.js'
import { notify } from './notify.js'

const parentPollMs = 1_000

/** Aborts on a signal, or when the parent is gone: `go test` does not stop its children after a panic or a timeout. */
function stopSignal(): AbortSignal {
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => stop.abort())
  const parent = process.ppid
  setInterval(() => process.ppid === parent || stop.abort(), parentPollMs)
  return stop.signal
}

async function run(name: string, settings: Settings, args: readonly string[], signal: AbortSignal): Promise<void> {
  const print = (line: string): void => void process.stdout.write(`${line}\n`)
  const warn = (message: string): void => notify(`troupe ${name}: warning: ${message}`)
  // envtest passes --insecure-port and --unsafe-no-fsync only if this text lists them.
  if (args.includes('--help') || args.includes('-h')) return print(`Troupe's ${name} for envtest. See Troupe's docs/guides/envtest.md.`)
  if (settings.refusal) throw new CodedError('InvalidOption', settings.refusal)
  if (name === 'setup-envtest') return (await import('./setup-envtest.js')).runSetupEnvtest(args, settings)
  if (args.includes('--version'))
    return print(name === 'etcd' ? "Troupe's etcd for envtest" : `Kubernetes v${settings.kubernetesVersion ?? defaultKubernetesVersion}.0`)
  if (name === 'etcd') return (await import('./etcd.js')).runEtcd(args, warn, signal)
  return (await import('./kube-apiserver.js')).runApiServer(args, settings, warn, signal)
}

async function main([name = '', settings = '{}', ...args]: readonly string[]): Promise<number> {
  // The reader of a pipe disappears with the parent, which must not interrupt the shutdown.
  process.stderr.on('error', () => {})
  const signal = stopSignal()
  try {
    await run(name, JSON.parse(settings), args, signal)
    return exitCodes.ok
  } catch (error) {
    if (signal.aborted) return exitCodes.ok
    notify(`troupe ${name}: ${messageOf(error)}`)
    return exitCodeOf(error)
  }
}

process.exit(await main(process.argv.slice(2)))
