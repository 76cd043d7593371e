/** The name, uid and groups that each authenticator gives a user. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { startCluster, until } from '../../support/cluster.js'
import { identityAt, identityBinding, identityCases, identityFlags, identityTokens, twoUids } from '../../support/identity-cases.js'

t.test('each credential authenticates as the same user as in kube-apiserver', async (t) => {
  const folder = t.testdir()
  function write(name: string, content: string): string {
    writeFileSync(join(folder, name), content)
    return join(folder, name)
  }
  const options = { runtime: 'sim', nodes: 0, replicas: 1, disable: ['controllers', 'scheduler'] }
  const kubeApiServer = { ...identityFlags(write), 'token-auth-file': write('tokens', identityTokens) }
  const { server, client } = await startCluster(t, { ...options, kubeApiServer })
  await client.create(identityBinding)
  await until('the binding is in effect', async () => (await identityAt(server, identityCases[0][1])) !== 403)
  for (const [name, credentials, expected] of identityCases) t.strictSame(await identityAt(server, credentials), expected, name)

  const gateOff = await startCluster(t, {
    ...options,
    kubeApiServer: { ...kubeApiServer, 'feature-gates': 'AllowParsingUserUIDFromCertAuth=false' },
  })
  t.strictSame(
    await identityAt(gateOff.server, twoUids),
    { username: 'ann', groups: ['system:authenticated'] },
    'uids are not read without the gate',
  )
})
