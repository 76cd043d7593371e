/** The networking guide's recipe for the Gateway API, with Traefik, without root or a network. gateway-cases.ts has the case. */
import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import t from 'tap'
import { findTool } from '../../src/base/machine/host-tools.js'
import { missingReference, noReference, reference } from '../kubernetes/api/reference.js'
import { imageArchive, missingForImages } from '../support/images.js'
import { noKubectl } from '../support/kubectl.js'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 600_000
const [traefik, helm] = ['traefik', 'helm'].map((name) => findTool(name))
/** The recipe downloads the CRDs and the chart. No package has them, so the test uses local copies from this folder. */
const downloads = resolve(reference('gateway-api'))
const skip =
  noReference ||
  (!existsSync(downloads) && missingReference) ||
  (!(traefik && helm) && 'traefik or helm is missing: micromamba install -c conda-forge traefik kubernetes-helm') ||
  missingForOci() ||
  missingForImages(['nginx']) ||
  noKubectl()

t.setTimeout(timeout)
t.test('the recipe, as an ordinary user', { skip, timeout }, async (t) => {
  const { args, remove } = isolated('subuids', new URL('./gateway-cases.js', import.meta.url), {
    PATH: `${dirname(helm)}:/usr/local/bin:/usr/bin:/bin`,
    TRAEFIK: traefik,
    NGINX_ARCHIVE: await imageArchive('nginx'),
    DOWNLOADS: downloads,
  })
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout }, 'cases')
})
