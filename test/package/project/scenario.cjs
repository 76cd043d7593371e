/** What every test runner does with the installed package. */
const assert = require('node:assert/strict')
const { X509Certificate } = require('node:crypto')
const { readFileSync } = require('node:fs')

module.exports = async ({ createCluster, CodedError }) => {
  await assert.rejects(createCluster({ nodes: 'one' }), CodedError)
  const cluster = await createCluster({ nodes: 1, replicas: 1, runtime: 'sim', kubeApiServer: { 'anonymous-auth': false } })
  try {
    const { validFrom } = new X509Certificate(readFileSync(`${cluster.dataDir}/pki/ca.crt`))
    assert.ok(Date.parse(validFrom) > Date.parse('2025-01-01'), 'certificates use the real date')
    await cluster.restart('kubelet-node-1')
    assert.equal((await cluster.actors()).find(({ name }) => name === 'kubelet-node-1').incarnation, 2)
  } finally {
    await cluster.stop()
  }
}
