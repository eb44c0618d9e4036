// Masks secrets in text before holdfast records it: those that their form or name reveals, and the values of secret variables.

const MASK = '***';

/** The end of a name for a secret: K3S_TOKEN, --certificate-key, "dbPassword". A bare "key" is mostly a path or a key of etcd. */
const NAME = String.raw`(?:pass(?:word|wd|phrase)|[-_.]pass|authpass|(?<![a-z])pw|_pwd|token|[-_]secret|credentials?|(?:secret|private|api|access|account|certificate|encryption|master|auth)[-_]?key|key-data)`;
/** These refer to a secret without containing it: $TOKEN, ${TOKEN}, $(cat file). */
const REFERENCE = /^\$(?:[({]|[A-Z_][A-Z\d_]*$)/;
/** The quotes may be escaped, or be those of a command within a command. They stay. */
const QUOTED = String.raw`(?<open>'\\''|\\?["'])(?:(?!\k<open>)(?:\\.|[^\\\n])){1,4096}(?=\k<open>)`;
const OPEN_QUOTE = String.raw`(?<unclosed>(?:\\?["'])?)`;
const WORD = String.raw`[^\s"'\\]+`;
const VALUE = String.raw`(?:${QUOTED}|${OPEN_QUOTE}${WORD})`;
/** Ends where the next field of JSON or the next parameter of a URL begins. */
const FIELD = String.raw`(?:${QUOTED}|${OPEN_QUOTE}(?:(?![,;}](?:["\s]|$)|&\w+=)[^\s"'\\])+)`;

/** Programs whose short option takes a password, or a user with one. */
const SHORT_OPTIONS = {
  P: 'ipmitool|ipmiutil|mosquitto_(?:pub|sub)',
  p: String.raw`sshpass|racadm|ipmipower|ilorest|redfishtool|fence_\w+|mysql\w*|(?:docker|podman|nerdctl|helm|oc|az)(?: registry)? login`,
  a: 'redis-cli',
  c: 'snmp(?:set|get|walk)',
  '[AX]': 'snmp(?:set|get|walk)',
  t: 'k3s|rke2',
};

/** Group `before` and an opening quote stay. */
function after(before: string, secret: string, flags = 'gi'): RegExp {
  return new RegExp(`(?<before>${before})${secret}`, flags);
}

const SECRETS: readonly RegExp[] = [
  after('-----BEGIN [A-Z ]*PRIVATE KEY-----', '.*?(?=-----END|$)', 'gm'),
  // Tokens of k3s and RKE2.
  /\bK10[\da-f]{64}::[^\s"'\\]+/g,
  // Further lines of a key, and its last one. Container IDs are as long, but have no capitals.
  /(?<![A-Za-z\d+/])(?=[a-z\d+/]*[A-Z])(?=[A-Za-z+/]*\d)[A-Za-z\d+/]{60,}=*/g,
  /(?<!\S)[A-Za-z\d+/=]+(?=\n.{0,100}-----END [A-Z ]*PRIVATE KEY)/g,
  // JSON web tokens, and bootstrap tokens of kubeadm (abcdef.0123456789abcdef).
  /(?<![\w-])eyJ[\w-]+\.[\w-]+\.[\w-]*/g,
  /(?<![\w.-])[a-z\d]{6}\.[a-z\d]{16}\b(?!\.\w)/g,
  after(String.raw`\b(?:bearer|authorization\W{1,9}(?:basic|token))\s+`, String.raw`[\w.~+/=-]{8,}`),
  // postgres://user:password@host
  after(String.raw`://[^\s/:@]*:`, String.raw`[^\s/]+(?=@)`),
  after(String.raw`[?&](?:key|sig|signature|secret|auth|x-amz-signature)=`, FIELD),
  // kubelet logs whole containers, with their variables.
  after(String.raw`EnvVar\{Name:[\w.-]+,Value:`, '(?!,ValueFrom).+?(?=,ValueFrom|$)', 'gm'),
  after(String.raw`${NAME}\\?",\s?\\?"value\\?":\s?`, QUOTED),
  // "failed to fetch token: …" is a sentence, whose next word stays.
  after(
    String.raw`${NAME}(?:\\?["']?[ \t]*=[ \t]*|\\?["']:[ \t]*|:(?!(?<= token:) [a-z]+:? [a-z"])[ \t]*)`,
    FIELD,
  ),
  after(String.raw`(?:SECRET|_KEY|PASS)=`, VALUE, 'g'),
  after(String.raw`(?:\bauth_pass|(?<![\w-])--?[a-z\d-]{0,40}?(?:${NAME}|secret|pass))[ \t]+(?!-)`, VALUE),
  // curl and etcdctl. Numbers are the user and group of a container.
  after(
    String.raw`(?:(?<![\w-])(?:-[a-z]{0,6}u[ \t]*|--(?:proxy-)?user[ \t=]+)|ETCDCTL_USER=)[\\"']*[a-z_$][\w.@{}\\-]*:`,
    WORD,
  ),
  ...Object.entries(SHORT_OPTIONS).map(([option, programs]) =>
    after(String.raw`\b(?:${programs})[ \t](?:[^\n;|&]{0,300}?[ \t])??-${option}[ \t]*`, VALUE, 'g'),
  ),
];

const SECRET_VARIABLE = new RegExp(`(?:${NAME}|secret|_key)$`, 'i');
/** Shorter values occur in other text too. */
const VALUE_LENGTH_MIN = 8;

/**
 * @param variables further names of environment variables that hold a secret
 * @returns a function that masks text. It reads the environment only once.
 */
export function secretMask(variables: readonly string[] = []): (text: string) => string {
  const values = Object.entries(process.env)
    .filter(([name]) => SECRET_VARIABLE.test(name) || variables.includes(name))
    .map(([, value = '']) => value)
    // SSH_KEY=~/.ssh/lab is the path of a secret.
    .filter((value) => value.length >= VALUE_LENGTH_MIN && !/^[~.]?\/[\w./-]+$/.test(value))
    .sort((one, other) => other.length - one.length);
  return (text) =>
    SECRETS.reduce(
      (masked, secret) => masked.replace(secret, replacement),
      values.reduce((masked, value) => masked.replaceAll(value, MASK), text),
    );
}

function replacement(match: string, ...rest: readonly unknown[]): string {
  const groups = rest.at(-1);
  if (typeof groups !== 'object') return MASK;
  const { before = '', open = '', unclosed = '' } = groups as Readonly<Record<string, string | undefined>>;
  const kept = `${before}${open}${unclosed}`;
  return REFERENCE.test(match.slice(kept.length)) ? match : `${kept}${MASK}`;
}
