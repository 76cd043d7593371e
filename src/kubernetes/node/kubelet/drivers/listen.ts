/** The kubelet's HTTPS listener, with a serving certificate that follows its files. */

import { readFileSync } from 'node:fs'
import { createSecureContext } from 'node:tls'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { createHeaderCompression } from '../../../http/drivers/compression.js'
import { httpListener } from '../../../http/drivers/http.js'
import type { KubeletServerConfig } from '../config.js'
import type { Listen } from '../server.js'
import { upgrade } from './runtime-upgrade.js'

interface KeyPair {
  readonly certificate: string
  readonly key: string
}

export const listen: Listen = (config, context, serve) => {
  let current = readKeyPair(config)
  function renewedCertificate(): KeyPair | undefined {
    const before = current
    try {
      current = readKeyPair(config, before)
      context.problem('serving certificate', undefined)
    } catch (error) {
      context.problem('serving certificate', messageOf(error))
    }
    return current === before ? undefined : current
  }
  const { address: host, port, clientCa } = config
  return httpListener.listen({
    host,
    port,
    clientCa,
    ...current,
    renewedCertificate,
    serve: (incoming) => serve(incoming, { compression: createHeaderCompression, upgrade }),
  })
}

/** Returns `known` if the files have not changed. */
function readKeyPair({ certificateFile, keyFile }: KubeletServerConfig, known?: KeyPair): KeyPair {
  try {
    const certificate = readFileSync(certificateFile, 'utf8')
    const key = readFileSync(keyFile, 'utf8')
    if (certificate === known?.certificate && key === known.key) return known
    // Buffers, because Node takes an empty string for an absent option.
    createSecureContext({ cert: Buffer.from(certificate), key: Buffer.from(key) })
    return { certificate, key }
  } catch (cause) {
    throw new CodedError('FileUnusable', `Cannot load the kubelet's serving certificate ${certificateFile}: ${messageOf(cause)}`, { cause })
  }
}
