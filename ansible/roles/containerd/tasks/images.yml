- name: Images on the board are known
  ansible.builtin.command: ctr --namespace k8s.io images ls -q
  register: containerd_images
  changed_when: false
  check_mode: false

- name: Missing images come to the board
  when: bramble_image_names | difference(containerd_images.stdout_lines) | length > 0
  block:
    - name: Image archive is on the board
      ansible.builtin.copy:
        src: '{{ bramble_image_archive }}'
        dest: /var/lib/containerd/bramble-images.tar
        mode: '0600'

    - name: Images are imported
      # ctr does not flush the files that it unpacks.
      ansible.builtin.shell: >-
        ctr --namespace k8s.io images import /var/lib/containerd/bramble-images.tar && sync --file-system /var/lib/containerd
      changed_when: true

    - name: Image archive is gone again
      ansible.builtin.file:
        path: /var/lib/containerd/bramble-images.tar
        state: absent

# No registry gives them back when the kubelet clears away unused images from a full card.
- name: Images that stay are known
  ansible.builtin.command:
    argv: [ctr, --namespace, k8s.io, images, ls, -q, 'labels."io.cri-containerd.pinned"==pinned']
  register: containerd_pinned
  changed_when: false
  check_mode: false

- name: Images without a registry stay
  ansible.builtin.command:
    argv: [ctr, --namespace, k8s.io, images, label, '{{ item }}', io.cri-containerd.pinned=pinned]
  loop: '{{ bramble_image_names | difference(containerd_pinned.stdout_lines) }}'
  changed_when: true
