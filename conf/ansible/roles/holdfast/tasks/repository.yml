- name: Add the apt repository
  ansible.builtin.copy:
    dest: /etc/apt/sources.list.d/holdfast.sources
    mode: "0644"
    content: |
      Types: deb
      URIs: {{ holdfast_repository }}
      Suites: ./
      {% if holdfast_repository_key %}
      Signed-By: {{ holdfast_repository_key }}
      {% endif %}
      {% if holdfast_repository_trusted | bool %}
      Trusted: yes
      {% endif %}
  register: holdfast_apt_source
  when: holdfast_repository | length > 0 and ansible_facts.pkg_mgr == 'apt'

- name: Update apt's package lists
  ansible.builtin.apt:
    update_cache: true
  changed_when: false
  when: ansible_facts.pkg_mgr == 'apt' and (holdfast_apt_source is changed or holdfast_upgrading | default(false))

# zypper reads the same format.
- name: Add the rpm repository
  ansible.builtin.copy:
    dest: "{{ '/etc/zypp/repos.d' if ansible_facts.pkg_mgr == 'zypper' else '/etc/yum.repos.d' }}/holdfast.repo"
    mode: "0644"
    content: |
      [holdfast]
      name=Holdfast
      baseurl={{ holdfast_repository }}
      enabled=1
      autorefresh=1
      metadata_expire=0
      gpgcheck={{ 0 if holdfast_repository_trusted | bool else 1 }}
      {% if holdfast_repository_key %}
      gpgkey=file://{{ holdfast_repository_key }}
      {% endif %}
  when: holdfast_repository | length > 0 and ansible_facts.pkg_mgr != 'apt'
