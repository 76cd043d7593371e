import { defineSystem, supervisor, worker } from 'troupe/actors'

/** This function runs again after a crash. Only `storage` survives. */
function shop({ actor, storage }) {
  const orders = () => storage.get('orders') ?? []
  return {
    order(item) {
      storage.set('orders', [...orders(), item])
      actor('warehouse').cast('ship', item)
    },
  }
}

function warehouse({ storage }) {
  const shipped = () => storage.get('shipped') ?? []
  return {
    ship(item) {
      storage.set('shipped', [...shipped(), item])
    },
  }
}

export default defineSystem({
  title: 'The dual write',
  root: supervisor({ shop: worker(shop), warehouse: worker(warehouse) }),
  faults: { crashes: 1, crashable: ['shop'] },
  scenario(system) {
    system.actor('shop').cast('order', 'kettle')
  },
  invariants: {
    OnlyOrdersShip: ({ shop, warehouse }) => (warehouse.shipped ?? []).length <= (shop.orders ?? []).length,
  },
  eventually: {
    EveryOrderShips: ({ shop, warehouse }) => (shop.orders ?? []).every((item) => warehouse.shipped?.includes(item) ?? false),
  },
})
