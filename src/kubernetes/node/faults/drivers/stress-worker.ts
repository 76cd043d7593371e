/**
 * A program that uses `cpu PERCENT` or `memory BYTES`, from its first input until its input ends. It prints when it is ready, and again
 * when it has used some. The parent is stress.ts.
 */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'

const periodMs = 100
const chunkBytes = 4 * 1024 * 1024
const kind = process.argv[2]
const amount = Number(process.argv[3])
/** Exported, so that it is not collected. */
export const held: Buffer[] = []

let hasReported = false
function reportUse(): void {
  if (!hasReported) process.stdout.write('used')
  hasReported = true
}

process.stdout.write('ready')
await once(
  process.stdin.on('end', () => process.exit()),
  'data',
)
for (let left = amount; kind === 'memory' && left > 0; left -= chunkBytes) {
  held.push(Buffer.alloc(Math.min(left, chunkBytes), 1))
  reportUse()
}
while (kind === 'cpu') {
  const busyMs = (periodMs * amount) / 100
  for (const end = performance.now() + busyMs; performance.now() < end;) reportUse()
  await sleep(periodMs - busyMs)
}
