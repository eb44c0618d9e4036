# kubeadm starts both pods of CoreDNS while the cluster has only one node.
- name: Move one pod of CoreDNS if both are on the same node
  when: inventory_hostname == first_node
  environment: { KUBECONFIG: /etc/kubernetes/admin.conf }
  ansible.builtin.shell: |
    set -e
    kubectl wait --for condition=Ready nodes --all --timeout 2m
    pods='kubectl -n kube-system get pods --selector k8s-app=kube-dns'
    [ "$($pods -o jsonpath='{range .items[*]}{.spec.nodeName}{"\n"}{end}' | sort -u | wc -l)" -gt 1 ] ||
      kubectl -n kube-system delete --wait=false "$($pods -o name | head -n 1)"
  register: moved
  changed_when: "'deleted' in moved.stdout"
