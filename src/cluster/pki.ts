/** The keys and certificates of a cluster; drivers/pki.ts makes them, drivers/pki-folders.ts keeps them. */

/** All PEM; private keys in PKCS #8. */
export interface Pki {
  readonly caCertificate: string
  readonly caKey: string
  readonly serverCertificate: string
  readonly serverKey: string
  /** CN kubernetes-admin, O system:masters. */
  readonly adminCertificate: string
  readonly adminKey: string
  /** Signs service-account tokens. */
  readonly serviceAccountKey: string
}

/** The same as a cluster is started with. */
export interface ClusterPki extends Pki {
  /** The CAs whose client certificates are users, when that is not caCertificate. */
  readonly clientCa?: string
}

/** What a client of etcd's API needs. */
export interface EtcdAccess {
  /** URLs, one for each replica. */
  readonly endpoints: readonly string[]
  /** Files in PEM: who vouches for the servers, and the client's certificate and key. */
  readonly ca: string
  readonly certificate: string
  readonly key: string
}

/**
 * The keys and certificates of etcd's API, under a CA of its own: whoever it vouches for may read and write all there is, which nobody whose
 * certificate the cluster's CA has signed may. All PEM.
 */
export interface EtcdPki {
  readonly caCertificate: string
  readonly serverCertificate: string
  readonly serverKey: string
  readonly clientCertificate: string
  readonly clientKey: string
}

/** By what extension servers know the API server, which tells them who asks: a CA for that alone, and its one certificate. All PEM. */
export interface FrontProxyPki {
  readonly caCertificate: string
  readonly certificate: string
  readonly key: string
}

export interface PkiRequest {
  readonly clusterName: string
  /** Names and addresses the API server is called by. */
  readonly dnsNames: readonly string[]
  readonly ipAddresses: readonly string[]
}
