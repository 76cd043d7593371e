/** cluster.webhooks: points admission and conversion webhooks at a server on this machine. */
import { CodedError } from '../../../base/errors.js'
import type { ManifestSource } from '../../config/manifest-source.js'
import { probePort } from '../drivers/port.js'
import type { ClusterEnvironment } from '../topology/topology.js'
import { type ApplyOptions, readWithin } from './apply.js'
import type { Connection } from './connection.js'
import { issueByClusterCa, writeCertDir } from './drivers/test-certificates.js'
import type { Unstructured } from './kinds.js'

/** The webhook server's address and credentials, for https.createServer() and listen(). */
export interface WebhookServing {
  /** The address to listen on. */
  readonly host: string
  /** The port to listen on. */
  readonly port: number
  /** The server's certificate (PEM). */
  readonly cert: string
  /** The server's private key (PEM). */
  readonly key: string
  /** The certificate (PEM) of the CA that signed `cert`. */
  readonly ca: string
  /** A folder with tls.crt, tls.key and ca.crt. */
  readonly certDir: string
}

export interface ClusterWebhooks {
  /**
   * Applies manifests after pointing their admission and conversion webhooks at 127.0.0.1, on `port` or a free port. Each webhook keeps
   * its path. All calls return the same certificate.
   */
  install(configs: ManifestSource, options?: ApplyOptions & { readonly port?: number }): Promise<WebhookServing>
}

interface Webhook {
  readonly clientConfig?: { readonly url?: string; readonly service?: { readonly path?: string } }
}

const host = '127.0.0.1'

export function createWebhooks(
  connection: Connection,
  { pki, directory }: ClusterEnvironment,
  apply: (objects: readonly Unstructured[], options: ApplyOptions) => Promise<unknown>,
): ClusterWebhooks {
  let issued: Promise<Omit<WebhookServing, 'port'>> | undefined
  async function issue(): Promise<Omit<WebhookServing, 'port'>> {
    const pair = issueByClusterCa(pki, {
      subject: { commonName: 'troupe-webhook' },
      usage: 'server',
      dnsNames: ['localhost'],
      ipAddresses: [host],
    })
    const certDir = `${directory}/pki/webhook`
    await writeCertDir(certDir, pair)
    return { host, cert: pair.certificate, key: pair.key, ca: pair.ca, certDir }
  }
  return {
    async install(configs, options = {}) {
      const objects = await readWithin(connection, configs, options)
      const serving = await connection.call('install webhooks', options, async () => {
        const { port = 0 } = options
        if (!Number.isInteger(port) || port < 0 || port > 65_535)
          throw new CodedError('InvalidOption', 'port must be an integer from 0 to 65535')
        if (!objects.some((object) => hasAdmissionWebhooks(object) || hasConversionWebhook(object)))
          throw new CodedError(
            'InvalidManifest',
            'the manifests have no webhook configuration, and no CRD with conversion strategy Webhook',
          )
        issued ??= issue()
        // The user's server may not set SO_REUSEADDR.
        return { ...(await issued), port: port || (await probePort(host, 0, { reserves: false })) }
      })
      await apply(
        objects.map((object) => redirected(object, serving)),
        options,
      )
      return serving
    },
  }
}

const hasAdmissionWebhooks = ({ kind, webhooks }: Unstructured): boolean =>
  /^(Mutating|Validating)WebhookConfiguration$/.test(kind) && Array.isArray(webhooks)
const hasConversionWebhook = ({ kind, spec }: Unstructured): boolean =>
  kind === 'CustomResourceDefinition' && spec?.conversion?.strategy === 'Webhook'

function redirected(object: Unstructured, { port, ca }: WebhookServing): Unstructured {
  const redirect = (webhook: Webhook | undefined) => {
    const { url = '', service } = webhook?.clientConfig ?? {}
    const path = String(service?.path ?? url).replace(/^(\w+:\/\/[^/]*)?\/?/, '/')
    return { ...webhook, clientConfig: { url: `https://${host}:${port}${path}`, caBundle: btoa(ca) } }
  }
  if (hasAdmissionWebhooks(object)) return { ...object, webhooks: object.webhooks.map(redirect) }
  if (!hasConversionWebhook(object)) return object
  const { conversion } = object.spec
  return { ...object, spec: { ...object.spec, conversion: { ...conversion, webhook: redirect(conversion.webhook) } } }
}
