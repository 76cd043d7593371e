/** Worker entry of the API server, with real sockets and cryptography. */

import { loadChaosRights } from '../src/faults/drivers/load-rights.js'
import { runActor } from '../src/kernel/thread/entry.js'
import { apiServerActor } from '../src/kubernetes/apiserver/actor.js'
import { createAgents } from '../src/kubernetes/apiserver/drivers/agents.js'
import { openAuditLog } from '../src/kubernetes/apiserver/drivers/audit-log.js'
import { nodeCiphers } from '../src/kubernetes/apiserver/drivers/ciphers.js'
import { createCrypto } from '../src/kubernetes/apiserver/drivers/crypto.js'
import { createForwarding } from '../src/kubernetes/apiserver/drivers/forwarding.js'
import { manifestFiles } from '../src/kubernetes/apiserver/drivers/manifest-files.js'
import { openApiFromPool } from '../src/kubernetes/apiserver/drivers/open-api.js'
import { createOutbound } from '../src/kubernetes/apiserver/drivers/outbound.js'
import { spareTime } from '../src/kubernetes/apiserver/drivers/spare-time.js'
import { readTemplates } from '../src/kubernetes/apiserver/drivers/templates.js'
import { processUsage } from '../src/kubernetes/apiserver/drivers/usage.js'
import { createHeaderCompression } from '../src/kubernetes/http/drivers/compression.js'
import { httpListener } from '../src/kubernetes/http/drivers/http.js'
import { controlPlaneDialer, workloadDialer } from '../src/kubernetes/node/network/drivers/dial.js'

function egress(...route: Parameters<typeof controlPlaneDialer>) {
  const agents = createAgents(controlPlaneDialer(...route), workloadDialer(...route))
  return { outbound: createOutbound(agents), forwarding: createForwarding(agents) }
}

void runActor(apiServerActor, {
  createCrypto,
  listener: httpListener,
  compression: createHeaderCompression,
  openAuditLog,
  manifestFiles,
  ciphers: nodeCiphers,
  chaosRights: loadChaosRights,
  readTemplates: () => readTemplates(new URL('../src/kubernetes/apiserver/bootstrap/templates.json.gz', import.meta.url)),
  spareTime,
  usage: processUsage,
  ...egress(),
  throughPodNetwork: egress,
  compileOpenApi: openApiFromPool({
    jobs: new URL('./jobs.js', import.meta.url),
    descriptions: new URL('../src/kubernetes/api/generated/descriptions.json.gz', import.meta.url),
  }),
})
