/** The program behind the launchers of `troupe envtest`. Arguments: the launcher's name, its Extras as JSON, and envtest's flags. */
import { messageOf } from '../../base/errors.js'
import { exitCodeOf, exitCodes } from '../exit-codes.js'

const parentPollMs = 1_000

/** Aborts on a signal, or when the parent is gone: `go test` does not stop its children after a panic or a timeout. */
function stopSignal(): AbortSignal {
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => stop.abort())
  const parent = process.ppid
  setInterval(() => process.ppid === parent || stop.abort(), parentPollMs)
  return stop.signal
}

/** Rewrites `--name value` as `--name=value`, and drops the empty arguments that envtest's templates produce. */
function joinValues(args: readonly string[]): string[] {
  const flags: string[] = []
  for (const arg of args.filter(Boolean))
    flags.push(!arg.startsWith('-') && /^-[^=]+$/.test(flags.at(-1) ?? '') ? `${flags.pop()}=${arg}` : arg)
  return flags
}

async function main([name, extras = '{}', ...args]: readonly string[]): Promise<number> {
  // envtest passes --insecure-port and --unsafe-no-fsync only if this text lists them.
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(`Troupe's ${name} launcher for envtest. Its flags are listed in Troupe's docs/guides/envtest.md.\n`)
    return exitCodes.ok
  }
  // The reader of a pipe disappears with the parent, which must not interrupt the shutdown.
  process.stderr.on('error', () => {})
  const signal = stopSignal()
  try {
    if (name === 'etcd') await (await import('./etcd.js')).runEtcd(joinValues(args), signal)
    else await (await import('./kube-apiserver.js')).runApiServer(joinValues(args), JSON.parse(extras), signal)
    return exitCodes.ok
  } catch (error) {
    if (signal.aborted) return exitCodes.ok
    process.stderr.write(`troupe ${name}: ${messageOf(error)}\n`)
    return exitCodeOf(error)
  }
}

process.exit(await main(process.argv.slice(2)))
