// The steps of chapter 3.3.1 of the design document, which prepares every host: host names, packages, Docker, images and kubelet.
import { EXPECTED_IMAGES } from '../bundle.ts';
import { BUNDLE_FILES, IMAGE_FOLDER, RPM_FOLDER } from '../names.ts';
import { stepsOfChapter, commandAction } from '../row.ts';

const RPM_ARCHIVE_FILE = BUNDLE_FILES.rpms.pattern;
const DOCKER_RPM_FILE = BUNDLE_FILES.docker.pattern;
const IMAGE_ARCHIVE_FILE = BUNDLE_FILES.images.pattern;
const KUBERNETES_PACKAGES = 'socat kubelet kubeadm kubectl kubernetes-cni';

const ADD_KUBERNETES_REPO_COMMAND = `cat <<EOF> /etc/yum.repos.d/k8s.repo
[kubelet]
name=kubelet
baseurl=http://files.rm-rf.ca/rpms/kubelet/
enabled=1
gpgcheck=0
EOF`;

const ADD_DOCKER_REPO_COMMAND = `tee /etc/yum.repos.d/docker.repo <<-'EOF'
[dockerrepo]
name=Docker Repository
baseurl=https://yum.dockerproject.org/repo/main/centos/7/
enabled=1
gpgcheck=1
gpgkey=https://yum.dockerproject.org/gpg
EOF`;

const LOAD_IMAGES_SCRIPT = `tars=(etcd-amd64.tar exechealthz-amd64.tar  kube-discovery-amd64.tar kubedns-amd64.tar kube-dnsmasq-amd64.tar kube-proxy-amd64.tar  pause-amd64.tar kube-apiserver-amd64.tar kube-controller-manager-amd64.tar kube-scheduler-amd64.tar kubernetes-dashboard-amd64.tar)
for tar in \${tars[@]} ; do
  docker load -i $tar
done`;

export const HOST_PREPARATION_STEPS = stepsOfChapter('3.3.1', [
  {
    id: 'host-names',
    seed: [
      'hostnamectl --static set-hostname  10-10-102-91.master',
      'hostnamectl --static set-hostname  10-10-102-92.master',
      'hostnamectl --static set-hostname  10-10-102-93.master',
      'hostnamectl --static set-hostname  10-10-103-96.node',
      'hostnamectl --static set-hostname  10-10-103-97.node',
    ],
    on: 'every host',
    actions: [
      commandAction('hostnamectl --static set-hostname  {{host}}', {
        unless: 'test "$(hostname)" = {{host}}',
      }),
    ],
  },
  {
    id: 'hosts-file',
    seed: [
      `echo '10.10.102.91 10-10-102-91.master
10.10.102.92 10-10-102-92.master
10.10.102.93 10-10-102-93.master
10.10.103.96 10-10-103-96.node
10.10.103.97 10-10-103-97.node'>> /etc/hosts`,
    ],
    on: 'every host',
    actions: [
      commandAction(`echo '{{hostsLines}}'>> /etc/hosts`, {
        unless: `grep -qxF '{{address}} {{host}}' /etc/hosts`,
      }),
    ],
  },
  {
    id: 'hosts-file-anew',
    seed: ['vi /etc/hosts'],
    on: 'every host',
    fate: 'alternative',
    finding:
      "The document's file has no line for localhost, and 127.0.0.1 is the first address of the host's own name. Programs that resolve that name would listen only there.",
    note: 'holdfast uses the other option, echo.',
  },
  {
    id: 'kubernetes-repository',
    seed: [ADD_KUBERNETES_REPO_COMMAND],
    on: 'every host',
    when: { packages: 'repositories' },
    actions: [commandAction(ADD_KUBERNETES_REPO_COMMAND)],
    finding: 'The packages are unsigned and come from a private server over plain HTTP.',
  },
  {
    id: 'kubernetes-install',
    seed: ['yum makecache', 'yum install -y socat kubelet kubeadm kubectl kubernetes-cni'],
    on: 'every host',
    when: { packages: 'repositories' },
    actions: [
      commandAction('yum makecache', { timeoutS: 300 }),
      commandAction(`yum install -y ${KUBERNETES_PACKAGES}`, {
        unless: `rpm -q ${KUBERNETES_PACKAGES}`,
        timeoutS: 600,
      }),
    ],
  },
  {
    id: 'kubernetes-bring',
    seed: [`scp ${RPM_ARCHIVE_FILE} root@10.10.102.91:/root/`],
    on: 'every host',
    fate: 'replaced',
    when: { packages: 'rpms' },
    actions: [{ kind: 'bring', from: 'rpms', to: '/root' }],
    note: 'Carried by holdfast, by the way it reaches its hosts.',
  },
  {
    id: 'kubernetes-localinstall',
    seed: [`cd ${RPM_FOLDER}`, 'yum localinstall *.rpm -y'],
    on: 'every host',
    when: { packages: 'rpms' },
    actions: [
      commandAction(`cd ~\ntar zxvf ${RPM_ARCHIVE_FILE}\ncd ${RPM_FOLDER}\nyum localinstall *.rpm -y`, {
        unless: `rpm -q ${KUBERNETES_PACKAGES}`,
        timeoutS: 600,
      }),
    ],
    note: 'holdfast first unpacks the archive, which the document omits.',
  },
  {
    id: 'docker-repository',
    seed: [ADD_DOCKER_REPO_COMMAND],
    on: 'every host',
    when: { packages: 'repositories' },
    actions: [commandAction(ADD_DOCKER_REPO_COMMAND)],
  },
  {
    id: 'docker-install',
    seed: ['yum install docker-engine -y'],
    on: 'every host',
    when: { packages: 'repositories' },
    actions: [
      commandAction('yum install docker-engine -y', { unless: 'rpm -q docker-engine', timeoutS: 600 }),
    ],
    finding: 'This installs the latest version, which can differ from version 1.12.4 of the rpm.',
  },
  {
    id: 'docker-bring',
    seed: [`scp ${DOCKER_RPM_FILE}  root@10.10.102.91:/root/`],
    on: 'every host',
    fate: 'replaced',
    when: { packages: 'rpms' },
    actions: [{ kind: 'bring', from: 'docker', to: '/root' }],
    note: 'Carried by holdfast, by the way it reaches its hosts.',
  },
  {
    id: 'docker-selinux',
    on: 'every host',
    when: { packages: 'rpms' },
    actions: [
      { kind: 'bring', from: 'docker-selinux', to: '/root' },
      commandAction('cd ~\nyum localinstall docker-engine-selinux-*.rpm -y', {
        unless: 'rpm -q docker-engine-selinux || ! ls ~/docker-engine-selinux-*.rpm',
        timeoutS: 300,
      }),
    ],
    note: 'docker-engine requires this package, which the document does not mention. If the bundle does not contain it, yum installs it from a repository.',
  },
  {
    id: 'docker-localinstall',
    seed: ['cd ~', `yum localinstall ${DOCKER_RPM_FILE} -y`],
    on: 'every host',
    when: { packages: 'rpms' },
    actions: [
      commandAction(`cd ~\nyum localinstall ${DOCKER_RPM_FILE} -y`, {
        unless: 'rpm -q docker-engine',
        timeoutS: 600,
      }),
    ],
  },
  {
    id: 'docker-start',
    seed: ['systemctl enable docker', 'systemctl start docker', 'systemctl status docker'],
    on: 'every host',
    actions: [
      commandAction('systemctl enable docker'),
      commandAction('systemctl start docker', { timeoutS: 120 }),
      commandAction('systemctl status docker', { expect: 'Active: active \\(running\\)' }),
    ],
  },
  {
    id: 'images-unpack',
    seed: [`tar zcvf ${IMAGE_ARCHIVE_FILE} ${IMAGE_FOLDER}/`],
    on: 'every host',
    fate: 'mended',
    actions: [
      { kind: 'bring', from: 'images', to: '/root' },
      commandAction(`cd ~\ntar zxvf ${IMAGE_ARCHIVE_FILE} ${IMAGE_FOLDER}/`, {
        unless: `test -e ~/${IMAGE_FOLDER}/${EXPECTED_IMAGES.at(-1)?.file ?? ''}`,
        timeoutS: 600,
      }),
    ],
    finding: '"zcvf" creates an archive instead of unpacking it; correct is "zxvf".',
    note: 'holdfast first copies the archive, which the document omits.',
  },
  {
    id: 'images-load',
    seed: [`cd ${IMAGE_FOLDER}`, LOAD_IMAGES_SCRIPT],
    on: 'every host',
    actions: [commandAction(`cd ~\ncd ${IMAGE_FOLDER}\n${LOAD_IMAGES_SCRIPT}`, { timeoutS: 900 })],
    note: 'Loads eleven images. Loading them again has no effect.',
  },
  {
    id: 'kubelet-start',
    seed: ['systemctl enable kubelet', 'systemctl start kubelet'],
    on: 'every host',
    actions: [commandAction('systemctl enable kubelet'), commandAction('systemctl start kubelet')],
  },
]);
