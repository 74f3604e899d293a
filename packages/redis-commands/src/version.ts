// The version of Redis that INFO, HELLO and scripts report.

/** Clients choose their commands by the version, so the port names 7.4 only once every leader serves it (`REDIS_7_4_LEVEL`). */
export const redisVersionOf = (hasLevel: boolean): string => (hasLevel ? '7.4.12' : '7.0.15')
