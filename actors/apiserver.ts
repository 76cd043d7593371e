/** Worker entry of the API server, with real sockets and cryptography. */

import { apiServerActor } from '../src/apiserver/actor.js'
import { createAgents } from '../src/apiserver/drivers/agents.js'
import { openAuditLog } from '../src/apiserver/drivers/audit-log.js'
import { nodeCiphers } from '../src/apiserver/drivers/ciphers.js'
import { createCrypto } from '../src/apiserver/drivers/crypto.js'
import { createForwarding } from '../src/apiserver/drivers/forwarding.js'
import { manifestFiles } from '../src/apiserver/drivers/manifest-files.js'
import { openApiFromPool } from '../src/apiserver/drivers/open-api.js'
import { createOutbound } from '../src/apiserver/drivers/outbound.js'
import { spareTime } from '../src/apiserver/drivers/spare-time.js'
import { readTemplates } from '../src/apiserver/drivers/templates.js'
import { processUsage } from '../src/apiserver/drivers/usage.js'
import { loadChaosRights } from '../src/chaos/drivers/load-rights.js'
import { createHeaderCompression } from '../src/http/drivers/compression.js'
import { httpListener } from '../src/http/drivers/http.js'
import { runActor } from '../src/kernel/thread/entry.js'
import { controlPlaneDialer, workloadDialer } from '../src/node/network/drivers/dial.js'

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
  readTemplates: () => readTemplates(new URL('../src/apiserver/bootstrap/templates.json', import.meta.url)),
  spareTime,
  usage: processUsage,
  ...egress(),
  throughPodNetwork: egress,
  compileOpenApi: openApiFromPool({
    jobs: new URL('./jobs.js', import.meta.url),
    descriptions: new URL('../src/api/generated/descriptions.json.gz', import.meta.url),
  }),
})
