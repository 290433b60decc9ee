<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="suicide"/>
        <nvpair id="cib-bootstrap-options-stonith-action" name="stonith-action" value="off"/>
        <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="90s"/>
        <nvpair id="cib-bootstrap-options-stonith-watchdog-timeout" name="stonith-watchdog-timeout" value="3s"/>
        <nvpair id="cib-bootstrap-options-stop-orphan-resources" name="stop-orphan-resources" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1">
        <instance_attributes id="n1-a">
          <nvpair id="n1-a-rack" name="rack" value="1"/>
        </instance_attributes>
      </node>
      <node id="2" uname="n2">
        <instance_attributes id="n2-a">
          <nvpair id="n2-a-rack" name="rack" value="2"/>
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_ipmilan">
        <instance_attributes id="power-p">
          <nvpair id="power-p-pcmk_host_list" name="pcmk_host_list" value="n1"/>
          <nvpair id="power-p-password" name="password" value="secret"/>
          <nvpair id="power-p-pcmk_delay_base" name="pcmk_delay_base" value="5s"/>
        </instance_attributes>
        <meta_attributes id="power-m">
          <nvpair id="power-m-driver" name="driver" value="legacy"/>
          <nvpair id="power-m-verify-mapping" name="verify-mapping" value="false"/>
        </meta_attributes>
      </primitive>
      <primitive id="disks" class="stonith" type="fence_scsi">
        <instance_attributes id="disks-p">
          <nvpair id="disks-p-pcmk_host_list" name="pcmk_host_list" value="n2"/>
        </instance_attributes>
        <meta_attributes id="disks-m">
          <nvpair id="disks-m-provides" name="provides" value="unfencing"/>
        </meta_attributes>
      </primitive>
      <primitive id="spare" class="stonith" type="fence_apc">
        <instance_attributes id="spare-p">
          <nvpair id="spare-p-pcmk_host_list" name="pcmk_host_list" value="n2"/>
        </instance_attributes>
        <meta_attributes id="spare-m">
          <nvpair id="spare-m-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
      </primitive>
      <primitive id="dlm" class="ocf" provider="pacemaker" type="controld">
      </primitive>
      <primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem">
        <instance_attributes id="fs-p">
          <nvpair id="fs-p-fstype" name="fstype" value="gfs2"/>
        </instance_attributes>
        <meta_attributes id="fs-m">
          <nvpair id="fs-m-failure-timeout" name="failure-timeout" value="30s"/>
          <nvpair id="fs-m-migration-threshold" name="migration-threshold" value="3"/>
        </meta_attributes>
        <operations>
          <op id="fs-monitor" name="monitor" interval="20s" timeout="30s"/>
          <op id="fs-stop" name="stop" interval="0" timeout="30min"/>
        </operations>
      </primitive>
      <clone id="db-clone">
        <meta_attributes id="db-clone-m">
          <nvpair id="db-clone-m-promotable" name="promotable" value="true"/>
          <nvpair id="db-clone-m-promoted-max" name="promoted-max" value="2"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="holdfast" type="postgres">
          <instance_attributes id="db-p">
            <nvpair id="db-p-port" name="port" value="5433"/>
          </instance_attributes>
          <operations>
            <op id="db-monitor" name="monitor" interval="20s" timeout="30s"/>
            <op id="db-stop" name="stop" interval="0" timeout="30min"/>
          </operations>
        </primitive>
      </clone>
    </resources>
    <constraints/>
    <alerts>
      <alert id="mail" path="/usr/bin/mail-alert">
        <instance_attributes id="mail-p">
          <nvpair id="mail-p-relay" name="relay" value="mailhub"/>
        </instance_attributes>
        <meta_attributes id="mail-m">
          <nvpair id="mail-m-timeout" name="timeout" value="5s"/>
          <nvpair id="mail-m-alarms" name="alarms" value="true"/>
        </meta_attributes>
        <recipient id="ops" value="ops@example.org">
          <instance_attributes id="ops-p">
            <nvpair id="ops-p-subject" name="subject" value="shop"/>
          </instance_attributes>
        </recipient>
      </alert>
    </alerts>
    <rsc_defaults/>
    <op_defaults/>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
  </status>
</cib>
