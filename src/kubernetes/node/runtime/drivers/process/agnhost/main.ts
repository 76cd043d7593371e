/**
 * A stand-in for agnhost, the test image of Kubernetes. It implements the subcommands that tests use, with the same output. It is bundled
 * into one file, which /agnhost in such containers runs for every subcommand except "pause".
 */
import { connect } from './connect.js'
import { crdConversionWebhook } from './conversion.js'
import { Flags } from './flags.js'
import { grpcHealthChecking } from './grpc-health.js'
import { guestbook } from './guestbook.js'
import { entrypointTester, etcHosts, logsGenerator, noNewPrivileges, resolvConf } from './host.js'
import { checkIssuer, inClusterClient } from './in-cluster.js'
import { mounttest } from './mounttest.js'
import { netexec } from './netexec.js'
import { nettest } from './nettest.js'
import { fail, onTerminate, print } from './serve.js'
import { liveness, porter, serveHostname, testWebserver } from './servers.js'
import { webhook } from './webhook.js'

const commands: Readonly<Record<string, (flags: Flags) => void | Promise<void>>> = {
  connect,
  'crd-conversion-webhook': crdConversionWebhook,
  'dns-server-list': () => resolvConf('nameserver'),
  'dns-suffix': () => resolvConf('search'),
  'entrypoint-tester': entrypointTester,
  'etc-hosts': etcHosts,
  'grpc-health-checking': grpcHealthChecking,
  guestbook,
  inclusterclient: inClusterClient,
  liveness,
  'logs-generator': logsGenerator,
  mounttest,
  netexec,
  nettest,
  nonewprivs: noNewPrivileges,
  porter,
  'serve-hostname': serveHostname,
  'test-service-account-issuer-discovery': checkIssuer,
  'test-webserver': testWebserver,
  webhook,
  help: () => print(`usage: agnhost ${Object.keys(commands).join('|')}`),
}

// argv[2] is the name by which the program was invoked.
const [name = 'help', ...args] = process.argv.slice(3)
const command = commands[name]
if (!command) fail(`Error: unknown command "${name}" for "app"`)
// Process 1 of a container ignores signals for which it has no handler.
onTerminate(() => process.exit(2))
Promise.resolve(command(new Flags(args))).catch((error: Error) => fail(error.message))
