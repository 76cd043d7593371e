/** The process behind `troupe/pool`. It ends when its standard input does, which happens however the test runner ends. */
import { rmSync } from 'node:fs'
import { markTemporary } from '../../cluster/threads/drivers/temporary-dirs.js'
import { socketOf } from '../../cluster/threads/remote/drivers/pool-address.js'
import { serveRoutes } from '../local-clusters/socket/server.js'
import { Clusters } from './pool-clusters.js'
import { Leases } from './pool-leases.js'

const [directory = '', size] = process.argv.slice(2)
const stopMsMax = 30_000

// The runner waits for the directory to disappear.
process.on('exit', () => rmSync(directory, { recursive: true, force: true }))
// Standard error is the runner's, and may close first.
process.stderr.on('error', () => {})
const ended = new Promise((resolve) => {
  process.stdin.on('error', resolve).on('end', resolve).resume()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, resolve)
})

const clusters = new Clusters(size ? Number(size) : undefined)
await markTemporary(directory)
await serveRoutes(socketOf(directory), new Leases(clusters, directory).routes)
await ended
setTimeout(() => process.exit(1), stopMsMax)
await clusters.close()
process.exit(0)
