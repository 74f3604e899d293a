// The state of a connection to the cluster port.
import { ClusterClient } from '../../src/cluster/cluster-client.ts'
import { SlotHistory } from '../../src/cluster/slot-history.ts'

export const newClusterClient = ({
  history = new SlotHistory(),
  isMapReader = false,
  now = 0,
} = {}): ClusterClient => new ClusterClient({ history, isMapReader: async () => isMapReader }, now)
