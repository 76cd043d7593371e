/**
 * Wrong optimisations of the controller lab's solutions, which the grader must fail with a message that matches `failures`.
 *
 * `wrong` maps the name of a correct solution in test/study/solutions to its mistakes. Each mistake is `[test, from, to, from, to, …]`: the
 * lab's test to try first, and then pairs of arguments for String.replace() on the solution's text. See test/support/labs.ts.
 */
export const failures = /(No orphans|One Volume|No lost updates|No going back|Convergence|Rest): /

export const wrong = {
  controller: {
    'reads the Database from the cache': ['restarts with an old cache', "await api.get('Database', name)", "cache.get('Database', name)"],
    'looks for the Volume to delete in the cache': [
      'the cache stalls',
      "if (await api.get('Volume', name))",
      "if (cache.get('Volume', name))",
    ],
    'creates the Volume only with the finalizer': [
      'the controller crashes',
      "!(await api.get('Volume', name))",
      '!finalizers.includes(finalizer)',
    ],
    'updates without a resourceVersion': ['deletion', /\.\.\.database,/g, '$& resourceVersion: undefined,'],
    'clears all finalizers': ['deletion', 'finalizers.filter((one) => one !== finalizer)', '[]'],
    'waits for an event after a success': [
      'the cache stalls',
      'if (active.has(name)) return',
      'dirty.add(name); $&',
      'const active',
      'const dirty = new Set(); $&',
      'while (!looksDone(name))',
      'while (dirty.delete(name))',
      '.catch(() => {})',
      '.catch(() => dirty.add(name))',
    ],
    // Modelled on datastax/cass-operator issue 412.
    'trusts a cached deletion, which cannot be undone': [
      'restarts with an old cache',
      "await api.get('Database', name)",
      "cache.get('Database', name)?.deleting ? cache.get('Database', name) : $&",
    ],
    // Modelled on rabbitmq/cluster-operator issue 782.
    'takes the first Pod as proof of an upgrade': [
      'one life cycle, systematically',
      'for (const i of ordinals) await',
      "const pods = await Promise.all(ordinals.map((i) => api.get('Pod', name + '-' + i))); if (pods[0]?.version === database.spec.version && pods.every((pod, i) => !pod === !versionOf(database, i))) return; $&",
    ],
    'reads the Database from the cache after ten passes': [
      'long outages',
      'reconcile(name) {',
      'reconcile(name, pass) {',
      'while (!looksDone(name))',
      'for (let pass = 0; !looksDone(name); pass++)',
      'await reconcile(name)',
      'await reconcile(name, pass)',
      "await api.get('Database', name)",
      "pass >= 10 ? cache.get('Database', name) : $&",
    ],
  },
  'controller-fence': {
    'trusts its cache a minute after a start': [
      'long outages',
      'let busy',
      'let isWarm = false; every(60_000, () => (isWarm = true)); $&',
      'await api.update({ ...database, finalizers: [',
      'if (!isWarm || !database.finalizers.includes(finalizer)) $&',
    ],
    'deletes Pods without a precondition': ['restarts with an old cache', ', { uid })),', ')),'],
    'cleans up without confirming the Database': ['restarts with an old cache', 'await api.update(database)', ''],
    'takes a timeout for a success': ['one life cycle, systematically', 'error.code !== code', "$& && error.code !== 'DeadlineExceeded'"],
    // Modelled on instaclustr/cassandra-operator issue 407.
    'scales down on the precondition of the Pod alone': [
      'restarts with an old cache',
      'await api.update({ ...database, finalizers: [',
      'if (!hasVolume || missing.length > 0 || extra.some(({ name }) => wanted.includes(name))) $&',
    ],
    'deletes only the Pods in the spec or the cache': [
      'the cache stalls',
      'i++) await ignoring',
      "i++) if (i < database.spec.replicas || cache.get('Pod', database.name + '-' + i)) await ignoring",
    ],
    'trusts its cache after one confirmation': [
      'long outages',
      'let busy',
      'let isWarm = false; $&',
      /await api.update\(\{ ...database, finalizers: \[.*/,
      'if (!isWarm || !database.finalizers.includes(finalizer)) $&; isWarm = true',
    ],
  },
  'controller-journal': {
    'records the number of Pods only afterwards': [
      'the controller crashes',
      'Math.max(status.pods ?? 0, spec.replicas)',
      'status.pods ?? 0',
    ],
    'counts its passes in the status': [
      'scaling, upgrades and evictions',
      'return !status.provisioned',
      'return true',
      'provisioned: true',
      '$&, passes: (status.passes ?? 0) + 1',
    ],
    // Modelled on Orange-OpenSource/casskop issue 370.
    'expects the Volume in its status to exist': [
      'one life cycle, systematically',
      "await remove('Volume', status.volume)",
      "await (status.provisioned ? api.delete : remove)('Volume', status.volume)",
    ],
  },
}

/** More mistakes, written from the lab's page without reading its grader. Each comment describes a run that exposes the mistake. */
export const heldOut = {
  controller: {
    // The deletion of a Volume times out but takes effect, and the name is used again.
    'remembers the Volumes that it has created and deleted': [
      'one life cycle, systematically',
      'const active',
      'const volumes = new Set(); $&',
      /if \((!\(await api.get\('Volume'.*)/,
      'if (!volumes.has(name) && $1; volumes.add(name)',
      "await api.delete('Volume', name)",
      '{ $&; volumes.delete(name) }',
    ],
    // Every request is lost for four seconds after the last change.
    'drops a Database from its queue after five failures in a row': [
      'long outages',
      'while (!looksDone(name))',
      'let failures = 0; while (failures < 5 && !looksDone(name))',
      '.catch(() => {})',
      '.then(() => (failures = 0), () => failures++)',
    ],
  },
  'controller-fence': {
    // After a crash, the cache shows an old spec for more than five seconds.
    'trusts its cache five seconds after a start': [
      'long outages',
      'let busy',
      'let isWarm = false; every(5000, () => (isWarm = true)); $&',
      'await api.update({ ...database, finalizers: [',
      'if (!isWarm || !database.finalizers.includes(finalizer)) $&',
    ],
    // After a crash, the cache has an old spec of one Database. It also has the current spec of a second Database, which has a higher
    // resourceVersion and needs work.
    'trusts every Database that is no newer than one that it has confirmed': [
      'long outages',
      'let busy',
      'let confirmed = 0; $&',
      /await api.update\(\{ ...database, finalizers: \[.*/,
      'if (database.resourceVersion > confirmed || !database.finalizers.includes(finalizer)) { $&; confirmed = database.resourceVersion }',
    ],
  },
}
