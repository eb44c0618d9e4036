// The keywords and values that HAProxy 1.8 to 3.2 accepts in frontends and backends (HAProxy Configuration Manual, sections 4.1 and 5.2).
import { SERVER_OPTIONS_WITH_VALUE } from './haproxy-servers.ts';

function splitOnSpaces(text: string): readonly string[] {
  return text.split(' ');
}

export const PROXY_KEYWORDS = splitOnSpaces(
  'acl backlog balance bind bind-process capture clitcpka-cnt clitcpka-idle clitcpka-intvl compression cookie crt ' +
    'declare default-server default_backend description disabled dispatch email-alert enabled error-log-format ' +
    'errorfile errorfiles errorloc errorloc302 errorloc303 external-check filter force-persist fullconn grace guid ' +
    'hash-balance-factor hash-preserve-affinity hash-type http-after-response http-check http-error http-request ' +
    'http-response http-reuse http-send-name-header id ignore-persist load-server-state-from-file log log-format ' +
    'log-format-sd log-steps log-tag max-keep-alive-queue max-session-srv-conns maxconn mode monitor monitor-net ' +
    'monitor-uri no option persist quic-initial rate-limit redirect retries retry-on server server-state-file-name ' +
    'server-template source srvtcpka-cnt srvtcpka-idle srvtcpka-intvl ssl-f-use stats stick stick-table tcp-check ' +
    'tcp-request tcp-response timeout transparent unique-id-format unique-id-header use-fcgi-app use-server ' +
    'use_backend',
);

/** Keywords that HAProxy removed in version 2.6 or earlier. */
export const REMOVED_KEYWORDS = splitOnSpaces(
  'block clitimeout contimeout srvtimeout redispatch reqadd reqallow reqdel reqdeny reqiallow reqidel reqideny ' +
    'reqipass reqirep reqitarpit reqpass reqrep reqtarpit rspadd rspdel rspdeny rspidel rspideny rspirep rsprep',
);

export const PROXY_OPTIONS = splitOnSpaces(
  'abortonclose accept-invalid-http-request accept-invalid-http-response accept-unsafe-violations-in-http-request ' +
    'accept-unsafe-violations-in-http-response allbackups checkcache clitcpka contstats disable-h2-upgrade ' +
    'dontlog-normal dontlognull external-check forceclose forwarded forwardfor h1-case-adjust-bogus-client ' +
    'h1-case-adjust-bogus-server http-buffer-request http-drop-request-trailers http-drop-response-trailers ' +
    'http-ignore-probes http-keep-alive http-no-delay http-pretend-keepalive http-restrict-req-hdr-names ' +
    'http-server-close http-tunnel http-use-htx http-use-proxy-header http_proxy httpchk httpclose httplog httpslog ' +
    'idle-close-on-response independent-streams ldap-check log-health-checks log-separate-errors logasap mysql-check ' +
    'nolinger originalto persist pgsql-check prefer-last-server redis-check redispatch smtpchk socket-stats ' +
    'splice-auto splice-request splice-response spop-check srvtcpka ssl-hello-chk tcp-check tcp-smart-accept ' +
    'tcp-smart-connect tcpka tcplog transparent',
);

export const TIMEOUT_NAMES = splitOnSpaces(
  'check client client-fin client-hs connect http-keep-alive http-request queue server server-fin tarpit tunnel',
);

export const PROXY_MODES = splitOnSpaces('tcp http health log spop');

export const BALANCE_ALGORITHMS = splitOnSpaces(
  'roundrobin static-rr leastconn first hash source uri url_param hdr random rdp-cookie log-hash sticky',
);

export const SERVER_OPTIONS = [
  ...SERVER_OPTIONS_WITH_VALUE,
  ...splitOnSpaces(
    'agent-check allow-0rtt backup check check-reuse-pool check-send-proxy check-ssl check-via-socks4 disabled ' +
      'enabled force-sslv3 force-tlsv10 force-tlsv11 force-tlsv12 force-tlsv13 non-stick renegotiate send-proxy ' +
      'send-proxy-v2 send-proxy-v2-ssl send-proxy-v2-ssl-cn ssl ssl-reuse sslv3 stick strict-maxconn tfo ' +
      'tls-tickets tlsv10 tlsv11 tlsv12 tlsv13',
  ),
];
