/** A controller with a planted race, written against `cluster`, so that it runs in both modes. */

/** It should keep one ConfigMap, but takes a list that has timed out for an empty one. */
async function reconcile(client): Promise<void> {
  const children = await client.list('configmaps', { labelSelector: 'child', timeoutMs: 2_000 }).catch(() => [])
  const metadata = { generateName: 'child-', labels: { child: '' } }
  if (children.length === 0) await client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata })
}

/** Reconciles before and during a restart of the API server. Resolves with the number of children. */
export async function childrenAfterRestart({ client, kill }): Promise<number> {
  await reconcile(client)
  await kill('apiserver')
  await reconcile(client)
  return (await client.list('configmaps', { labelSelector: 'child' })).length
}
