/** Runs the Node program in its arguments in the namespaces of the test hosts' bridge, and cleans up after it. See hosts.ts. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { toolPath } from '../../src/base/machine/host-tools.js'
import { removeHostCgroups } from './host-cgroups.js'
import { childOf, marker } from './hosts.js'

const scratch = mkdtempSync(join(tmpdir(), 'hosts-'))
// The shell is PID 1: it reaps orphans, and its exit kills every host.
const test = ['sh', '-c', '"$@"; exit $?', 'sh', process.execPath, ...process.argv.slice(2)]
const env = { ...process.env, PATH: toolPath(), [marker]: scratch }
const child = spawn('setpriv', ['--pdeathsig=KILL', 'unshare', '-mnp', '--mount-proc', '--kill-child', ...test], { env, stdio: 'inherit' })
process.on('SIGTERM', () => process.kill(childOf(child.pid) ?? child.pid, 'SIGKILL'))
const [code] = await once(child, 'exit')
removeHostCgroups(basename(scratch))
rmdirSync(scratch)
process.exit(code ?? 1)
