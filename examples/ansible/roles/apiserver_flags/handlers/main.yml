# The old apiserver still answers while it shuts down, and HAProxy needs two checks to take the new one.
- name: Wait for the new apiserver
  ansible.builtin.shell: |
    pid=$(pgrep -x kube-apiserver) && [ "$pid" != '{{ old_apiserver.stdout }}' ] &&
      curl --silent --fail --insecure --max-time 2 https://127.0.0.1:{{ apiserver_port }}/readyz && sleep 3
  register: ready
  until: ready.rc == 0
  retries: 120
  delay: 1
