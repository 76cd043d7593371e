/** The grader of docs/study/labs/primary-backup.md. Its scenario is the view service. */
import { supervisor } from '../../user-actors/definition.js'
import type { FaultBudget, System } from '../../user-actors/types.js'
import { appendOnlyText, ask, castOnly, type Lab, type LabTest, requests } from './lab.js'

const servers = ['s1', 's2', 's3']
const clients = ['c1', 'c2']

/** Announces a view, and waits only for its primary. The others can learn of it much later. */
async function announce(system: System, number: number): Promise<void> {
  const [primary = '', backup = null] = servers.slice(number - 1)
  const view = { number, primary, backup }
  for (const name of [...servers, ...clients]) if (name !== primary) system.actor(name).cast('view', view)
  await ask(system, primary, 'view', view)
}

interface Failover {
  /** The last view. */
  readonly views: number
  /** Whether the old primary really fails, or is only suspected. */
  readonly kills: boolean
}

const test = (name: string, seeds: number, faults: FaultBudget, { views, kills }: Failover): LabTest => ({
  name,
  points: 20,
  seeds,
  system: ({ client, server }) => ({
    root: supervisor({
      ...Object.fromEntries(servers.map((one) => [one, castOnly(server, { restart: 'temporary' })])),
      ...Object.fromEntries(clients.map((one) => [one, castOnly(client)])),
    }),
    faults,
    linearizable: appendOnlyText,
    async scenario(system) {
      const failOver = async (): Promise<void> => {
        for (let number = 2; number <= views; number++) {
          if (kills) await system.kill(servers[number - 2] as string)
          await announce(system, number)
          await requests(system, 'c2', 'x')
        }
      }
      await announce(system, 1)
      await requests(system, 'c2', 'x')
      // The second client starts a failover, or waits for one of the first client's operations before it does.
      const first = requests(system, 'c1', 'a')
      const second = (system.random.chance(0.5) ? first : requests(system, 'c2', '?')).then(failOver)
      await Promise.all([first.then(() => requests(system, 'c1', '?a')), second])
      await requests(system, 'c1', '?')
    },
  }),
})

export const primaryBackup: Lab = {
  name: 'primary-backup',
  title: 'Primary-backup replication',
  exports: ['client', 'server'],
  tests: [
    test('one view on a lossy network', 60, { drops: 3, duplicates: 2, delays: 1 }, { views: 1, kills: false }),
    test('the primary fails', 100, { drops: 1 }, { views: 2, kills: true }),
    test('two primaries fail in turn', 100, { drops: 1 }, { views: 3, kills: true }),
    test('a replaced primary keeps running', 300, { delays: 1 }, { views: 2, kills: false }),
    test('all faults', 200, { drops: 2, duplicates: 2, reorders: 2, delays: 2, partitions: 1 }, { views: 3, kills: false }),
  ],
}
