// Tells operators what to do about a node that is too old (docs/operations/upgrade.md, "Upgrade from an older release").

export const UPGRADE_CLUSTER =
  'the new release does not work beside releases before 0.12.0; upgrade all nodes to 0.12.0 first, or stop all nodes and start them on the new release'
export const UPGRADE_NODE = 'the cluster uses features that its release does not support; upgrade it'
