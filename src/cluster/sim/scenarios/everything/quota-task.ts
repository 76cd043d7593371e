import * as api from '../../../../kubernetes/client/resources.js'
import type { User } from '../controllers/user.js'

/** Each create is charged to both quotas, and their controller must credit each deletion. No rule for generated objects checks the latter. */
export async function twoQuotas(user: User): Promise<void> {
  const expectUsed = async (count: string): Promise<void> => {
    for (const name of ['a', 'b'])
      await user.expect(api.resourceQuotas, `limited/${name}`, `counts ${count}`, ({ status }) => status?.used?.['services'] === count)
  }
  await user.create(api.namespaces, 'limited')
  for (const name of ['a', 'b']) await user.create(api.resourceQuotas, `limited/${name}`, { spec: { hard: { services: '3' } } })
  await expectUsed('0')
  await Promise.all(['x', 'y'].map((name) => user.create(api.services, `limited/${name}`, { spec: { ports: [{ port: 80 }] } })))
  await expectUsed('2')
  await user.delete(api.services, 'limited/x')
  await expectUsed('1')
}
