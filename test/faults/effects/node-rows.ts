/**
 * For each fault that stops a node, variants that pod-cases.ts runs twice. The victim has `volume` at /data and runs the script `before`.
 * After the fault, `busy` must print `sees`. The other run has nothing to act on: the victim does not exist, or the node is already down.
 */
import { claim, powerLossClass } from '../power-support.js'

interface Variant {
  /** Objects that exist in both runs. */
  readonly objects?: readonly object[]
  readonly volume: object
  readonly before: string
  readonly busy: string
  readonly sees: RegExp
  readonly idleIfStopped?: boolean
  readonly needs?: 'loop'
}

const files = { before: 'cd /data; echo synced >a; sync a .; echo unsynced >b', busy: 'echo found $(cat /data/a /data/b 2>/dev/null)' }
const onDisk = (name: string): Omit<Variant, 'sees'> => ({
  ...files,
  objects: [powerLossClass(), claim(name)],
  volume: { persistentVolumeClaim: { claimName: name } },
  needs: 'loop',
})

export const nodeRows: Readonly<Record<string, Readonly<Record<string, Variant>>>> = {
  'node-stop': {
    memory: { ...files, volume: { emptyDir: { medium: 'Memory' } }, sees: /^found$/, idleIfStopped: true },
    disk: { ...onDisk('kept'), sees: /^found synced unsynced$/, idleIfStopped: true },
  },
  'power-loss': { disk: { ...onDisk('cut'), sees: /^found synced$/ } },
}
