import { createPrivateKey, type KeyObject } from 'node:crypto'

/**
 * A private key in the PEM form that kubeadm and k3s write, whose label names the algorithm. fabric8's Java client takes every PKCS #8 key
 * of a kubeconfig for RSA. Generating an RSA key instead would take about as long as the rest of a cluster's start.
 */
export function kubeconfigKey(pem: string): string {
  if (!pem.includes('BEGIN PRIVATE KEY')) return pem
  const key = createPrivateKey(pem)
  return key.asymmetricKeyType === 'ec' ? sec1(key) : pem
}

export const sec1 = (key: KeyObject): string => key.export({ type: 'sec1', format: 'pem' }).toString()
