const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?!$)|$)){4}$/

/** Returns true for an IPv4 address or an IPv6 address without brackets. */
export function isIpAddress(text: string): boolean {
  return IPV4.test(text) || (/^[\d.:a-f]+$/i.test(text) && URL.canParse(`http://[${text}]`))
}
