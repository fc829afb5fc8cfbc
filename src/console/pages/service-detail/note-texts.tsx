import type { ComponentChildren } from 'preact'
import { defineTexts, number, plural } from '../../i18n.ts'

/** UI strings that explain why DNS omits an instance and what happens next. */
export const instanceNoteTexts = defineTexts(
  {
    heartbeatTimeout: (last: ComponentChildren, end: ComponentChildren) => (
      <>
        Heartbeats have stopped.
        {last !== undefined && <> The last was received at {last}.</>}
        {end !== undefined && <> The instance will be removed at {end} unless they resume.</>}
      </>
    ),
    heartbeatsRejected: (reason: string, last: ComponentChildren, end: ComponentChildren) => (
      <>
        Heartbeats are being rejected: {reason}.
        {last !== undefined && <> The last was accepted at {last}.</>}
        {end !== undefined && <> The instance will be removed at {end} unless one is accepted.</>}
      </>
    ),
    pending: (since: ComponentChildren, error: string) => (
      <>
        Pending since {since}. DNS returns the instance after its first successful health check.
        {error !== '' && ` Last check: ${error}`}
      </>
    ),
    failedCheck: (since: ComponentChildren, error: string) => (
      <>
        Health check failing since {since}
        {error === '' ? '.' : `: ${error}`}
      </>
    ),
    markedUnhealthy: (since: ComponentChildren) => (
      <>Marked unhealthy by its client or an operator at {since}.</>
    ),
    weightZero: 'Not returned by DNS because its weight is 0.',
    staged:
      'A release has added this instance with weight 0, and has not switched to it. ' +
      'Repeat cairn apply, or apply the old files with --prune to remove it.',
    leftUnhealthy:
      'The instance failed its check before that was turned off, and stays unhealthy. ' +
      'To bring it back, set a check that it passes, or remove the instance and add it again.',
  },
  {
    heartbeatTimeout: (last, end) => (
      <>
        心跳已停止。
        {last !== undefined && <>最后一次心跳在 {last}。</>}
        {end !== undefined && <>若无新心跳，将于 {end} 移除。</>}
      </>
    ),
    heartbeatsRejected: (reason, last, end) => (
      <>
        心跳被拒绝：{reason}。{last !== undefined && <>最后一次被接受的心跳在 {last}。</>}
        {end !== undefined && <>若仍被拒绝，将于 {end} 移除。</>}
      </>
    ),
    pending: (since, error) => (
      <>
        {since} 起待检查。首次通过健康检查后，DNS 才会返回此实例。
        {error !== '' && `最近一次检查：${error}`}
      </>
    ),
    failedCheck: (since, error) => (
      <>
        {since} 起健康检查失败{error === '' ? '。' : `：${error}`}
      </>
    ),
    markedUnhealthy: (since) => <>{since} 起被客户端或运维人员标记为不健康。</>,
    weightZero: '权重为 0，DNS 不返回该实例。',
    staged:
      '一次发布以权重 0 添加了此实例，但尚未切换流量。请重新执行 cairn apply，或用 --prune 应用旧文件将其移除。',
    leftUnhealthy:
      '此实例在健康检查关闭前检查失败，因此仍为不健康。要恢复它，请设置一个它能通过的检查，或移除后重新添加。',
  },
)

/**
 * UI strings that describe the progress of draining an instance, and warn about Nacos clients that
 * still use it.
 */
export const drainTexts = defineTexts(
  {
    stillInDns: (out: ComponentChildren) => <>DNS returns this instance until {out}.</>,
    removedFromDns: (clear: ComponentChildren, warning: string | undefined) => (
      <>
        Removed from DNS. Callers may keep its address until {clear}
        {warning === undefined ? '; after that it is safe to stop.' : `. ${warning}`}
      </>
    ),
    waitsFor: {
      caches: '',
      proxies: 'Proxies need a few seconds to follow DNS.',
      callers: 'The wait includes the grace, because programs such as the JVM keep an address.',
      last_instance:
        "The wait includes the grace, because a proxy may keep a name's last instance.",
    },
    sharedAddress: (served: number, drained: number) =>
      `A and AAAA answers still have this address, for the instance on port ${served}. ` +
      `A caller that is set to port ${drained} still reaches this instance.`,
    unconfirmed: (members: string) =>
      `These members have not confirmed the drain, and may still return the address: ${members}.`,
    outOfDns: 'Removed from DNS.',
    isNeeded: 'No instance that took over is healthy any more. Do not stop this one.',
    addressServed: 'Another instance with this address still gets traffic.',
    offeredBy: (bridges: string) =>
      `The registry of the bridge ${bridges} still sends traffic here. Take it offline there too.`,
    safeToStop: 'Safe to stop.',
    safeSince: (clear: ComponentChildren) => (
      <>DNS caches expired at {clear}. Stop it gracefully, because connections may be open.</>
    ),
    cachesExpired: 'DNS caches have expired.',
    clientsUse: (count: number) => {
      const clients = plural(count, 'Nacos client still uses', 'Nacos clients still use')
      return `${clients} this instance. Take it offline too.`
    },
    othersMayUse: 'Nacos clients may still use this instance. Take it offline too.',
    mayBeLast:
      'This may be the last working instance: DNS has no other healthy instance to return.',
  },
  {
    stillInDns: (out) => <>{out} 之前 DNS 仍会返回该实例。</>,
    removedFromDns: (clear, warning) => (
      <>
        DNS 已不再返回该实例。调用方可能保留其地址至 {clear}
        {warning === undefined ? '，之后可以安全停机。' : `。${warning}`}
      </>
    ),
    waitsFor: {
      caches: '',
      proxies: '代理需要几秒才能跟上 DNS 的变化。',
      callers: '等待时间包含宽限期，因为 JVM 等程序会缓存地址。',
      last_instance: '等待时间包含宽限期，因为代理可能保留域名的最后一个实例。',
    },
    sharedAddress: (served, drained) =>
      `端口 ${served} 上的实例使用同一地址，因此 A 和 AAAA 应答仍包含它。` +
      `固定访问端口 ${drained} 的调用方仍会连接到此实例。`,
    unconfirmed: (members) => `以下节点尚未确认摘流，可能仍在返回该地址：${members}。`,
    outOfDns: 'DNS 已不再返回该实例。',
    isNeeded: '接管流量的实例均已不健康，请勿停止此实例。',
    addressServed: '同一地址的另一个实例仍在接收流量。',
    offeredBy: (bridges) => `桥接 ${bridges} 的注册中心仍在向这里发送流量，请同时在那里将其下线。`,
    safeToStop: '可以安全停机。',
    safeSince: (clear) => <>DNS 缓存已于 {clear} 全部过期。可能仍有未关闭的连接，请优雅停机。</>,
    cachesExpired: 'DNS 缓存均已过期。',
    clientsUse: (count) => `仍有 ${number(count)} 个 Nacos 客户端在使用该实例，请同时将其下线。`,
    othersMayUse: '其他 Nacos 客户端可能仍在使用该实例，请同时将其下线。',
    mayBeLast: '这可能是最后一个可用实例：DNS 没有其他健康实例可返回。',
  },
)
