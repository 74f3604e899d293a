// A leader balancer with real load reports and the real choice of successors, among healthy peers.
import { type BalancerDeps, LeaderBalancer } from '../../src/control/members/leader-balancer.ts'
import { LoadReports } from '../../src/control/members/load-reports.ts'
import { Successors, type SuccessorsDeps } from '../../src/control/members/successors.ts'

export type TestBalancerDeps = Omit<
  BalancerDeps & SuccessorsDeps,
  'loads' | 'successors' | 'eligibility' | 'peerHealth'
>

export const healthyPeers: SuccessorsDeps['peerHealth'] = {
  freshEligibilityOf: () => 'fit',
  hasExpiredCertificate: () => false,
}

export class TestBalancer extends LeaderBalancer {
  readonly loads: LoadReports

  constructor(deps: TestBalancerDeps) {
    const loads = new LoadReports(deps)
    const eligibility = { hasExpiredCertificate: false }
    const successors = new Successors({ ...deps, loads, eligibility, peerHealth: healthyPeers })
    super({ ...deps, loads, successors, eligibility })
    this.loads = loads
  }
}
