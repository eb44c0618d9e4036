# The tests of the night, or all of them before a release. See test/night/README.md.
name: night
on:
  schedule: [{ cron: '17 1 * * *' }]
  workflow_dispatch:
    inputs:
      all: { type: boolean, default: false, description: Run every part instead of the night }
  workflow_call:
    inputs:
      all: { type: boolean, default: false }
permissions: { contents: read }

jobs:
  test:
    uses: ./.github/workflows/test.yml

  macos:
    runs-on: macos-15
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: npm ci
      - run: npx vitest run test/no-lab/programs/macos.test.ts test/no-lab/programs/watch.test.ts harness/hosts/leases.test.ts

  arm64:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: npm start -- --retries 0 --verbose
      - if: failure()
        uses: actions/upload-artifact@v4
        with: { name: arm64, path: reports }

  # What a new user gets today: nothing is cached or pulled ready-made, and "latest" is whatever Kubernetes released last.
  first-run:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: default, arguments: '' }
          - { name: latest, arguments: '--kubernetes latest --topology kubeadm' }
    env: { HOLDFAST_IMAGE_REGISTRY: none }
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: npm start -- ${{ matrix.arguments }} --retries 0 --verbose
      - if: failure()
        uses: actions/upload-artifact@v4
        with: { name: 'first-run-${{ matrix.name }}', path: reports }

  # The tests download from a stand-in. These installers use the public sites, through the gateway.
  public-sites:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: npm start -- power-off-vip-holder --topology test/night/installers/kubeadm/lab.yaml --retries 0
      - if: failure()
        uses: actions/upload-artifact@v4
        with: { name: public-sites, path: reports }

  # kubeadm, Calico and kube-vip on each system that holdfast init can propose.
  systems:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        os:
          - debian:11
          - debian:12
          - debian:13
          - ubuntu:20.04
          - ubuntu:22.04
          - ubuntu:24.04
          - ubuntu:26.04
          - rockylinux:8
          - rockylinux:9
          - almalinux:8
          - almalinux:9
          - almalinux:10
          - quay.io/centos/centos:stream9
          - quay.io/centos/centos:stream10
    env: { LAB: test/night/installers/calico/lab.yaml }
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: |
          sed -i 's|^os: .*|os: ${{ matrix.os }}|' "$LAB"
          npm start -- --topology "$LAB" --fresh --retries 0
      - if: failure()
        uses: actions/upload-artifact@v4
        with: { name: 'system-${{ strategy.job-index }}', path: reports }

  # The maker's box of a successor of CentOS, which the other jobs only have stand-ins for.
  rocky:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      HOLDFAST_VAGRANT_BOX: rockylinux/9
      HOLDFAST_VAGRANT_CPUS: '2'
      # Without KVM the job fails, instead of emulating the machines.
      HOLDFAST_VAGRANT_DRIVER: kvm
      VAGRANT_DEFAULT_PROVIDER: libvirt
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - name: Install libvirt, and Vagrant, which Ubuntu does not have
        run: |
          key=/usr/share/keyrings/hashicorp.asc
          sudo curl -fsSL -o "$key" https://apt.releases.hashicorp.com/gpg
          echo "deb [signed-by=$key] https://apt.releases.hashicorp.com noble main" | sudo tee /etc/apt/sources.list.d/hashicorp.list
          sudo apt-get update
          sudo apt-get install -y vagrant libvirt-daemon-system libvirt-dev qemu-system-x86 qemu-utils dnsmasq-base tcpdump
          sudo vagrant plugin install vagrant-libvirt
      - run: >-
          sudo env "PATH=$PATH" $(env | grep -E '^(HOLDFAST|VAGRANT)_') node bin/holdfast.mjs
          run power-off-vip-holder --provider vagrant --topology pair --retries 0 --verbose
      - if: failure()
        run: sudo mkdir -p reports && sudo chmod -R a+rX reports
      - if: failure()
        uses: actions/upload-artifact@v4
        with: { name: rocky, path: reports }

  night:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(inputs.all && '[1, 2, 3]' || '[1]') }}
    env:
      KUBE_VIP_IMAGE: ghcr.io/kube-vip/kube-vip:v1.2.3
      K0S_VERSION: v1.34.3+k0s.0
      CALICO_VERSION: v3.31.7
      CILIUM_VERSION: v1.20.6
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - name: Get the official releases of kube-vip and k0s
        working-directory: ${{ runner.temp }}
        env: { GH_TOKEN: '${{ github.token }}' }
        run: |
          # kube-vip is released only as an image.
          container=$(docker create "$KUBE_VIP_IMAGE")
          docker cp "$container:/kube-vip" kube-vip
          docker rm "$container"
          gh release download "$K0S_VERSION" --repo k0sproject/k0s --pattern "k0s-$K0S_VERSION-amd64" --output k0s
          chmod +x k0s
          ./kube-vip version
          ./k0s version
          echo "HOLDFAST_TEST_KUBE_VIP=$PWD/kube-vip" >> "$GITHUB_ENV"
          echo "HOLDFAST_TEST_K0S=$PWD/k0s" >> "$GITHUB_ENV"
          echo "HOLDFAST_TEST_HELM=$(command -v helm)" >> "$GITHUB_ENV"
      - name: Get the official releases of Calico and Cilium
        if: inputs.all
        working-directory: ${{ runner.temp }}
        run: |
          save() { docker pull --quiet "$1" && docker save --output "$2" "$1" && docker rmi "$1"; }
          mkdir -p calico/images calico/manifests cilium
          for name in node cni kube-controllers; do save "quay.io/calico/$name:$CALICO_VERSION" "calico/images/calico-$name.tar"; done
          curl -fsSL -o calico/manifests/calico-vxlan.yaml "https://raw.githubusercontent.com/projectcalico/calico/$CALICO_VERSION/manifests/calico-vxlan.yaml"
          for name in cilium operator-generic; do save "quay.io/cilium/$name:$CILIUM_VERSION" "cilium/$name.tar"; done
          helm template cilium cilium --repo https://helm.cilium.io --version "${CILIUM_VERSION#v}" --namespace kube-system \
            --values "$GITHUB_WORKSPACE/test/night/installers/cilium/values.yaml" > cilium/cilium.yaml
          echo "HOLDFAST_TEST_CALICO=$PWD/calico" >> "$GITHUB_ENV"
          echo "HOLDFAST_TEST_CILIUM=$PWD/cilium" >> "$GITHUB_ENV"
      # The part vagrant builds its box on Debian, and the runner has Ubuntu. Any other part that cannot run fails the job.
      - run: >-
          sudo --preserve-env env "PATH=$PATH" npm run test:night -- ${{ inputs.all && '--all' || '' }}
          --shard ${{ matrix.shard }}/${{ strategy.job-total }}
          --may-skip vagrant
      - if: failure()
        run: sudo mkdir -p reports && sudo chmod -R a+rX reports
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: night-${{ matrix.shard }}
          path: |
            reports/tests/**/*.log
            reports/tests/**/*.jsonl
