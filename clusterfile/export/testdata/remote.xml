<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
      <node type="remote" id="r1" uname="r1"><instance_attributes id="a"><nvpair id="a1" name="rack" value="7"/><nvpair id="a2" name="standby" value="true"/></instance_attributes></node>
      <node id="g1" uname="g1" type="remote"><utilization id="u"><nvpair id="u1" name="cpu" value="2"/></utilization></node>
      <node id="g2" uname="g2" type="remote"><utilization id="u2"><nvpair id="u3" name="cpu" value="3"/></utilization></node>
    </nodes>
    <resources>
      <primitive id="r1" class="ocf" provider="pacemaker" type="remote">
        <instance_attributes id="r1-i"><nvpair id="r1-p" name="port" value="3122"/><nvpair id="r1-s" name="server" value="10.0.0.21"/></instance_attributes>
        <operations><op id="r1-m" name="monitor" interval="10s"/></operations>
      </primitive>
      <primitive id="unmonitored" class="ocf" provider="pacemaker" type="remote"/>
      <bundle id="db">
        <meta_attributes id="db-m"><nvpair id="db-t" name="container-attribute-target" value="host"/></meta_attributes>
        <docker replicas="3" image="db:1" promoted-max="1"/>
        <network control-port="3200"><port-mapping id="db-port-map-5432" port="5432"/><port-mapping id="low" range="1-2"/></network>
        <storage>
          <storage-mapping id="db-storage-map-1" source-dir="/a" target-dir="/a"/>
          <storage-mapping id="db-storage-map" source-dir-root="/b" target-dir="/b"/>
        </storage>
        <primitive id="pg" class="ocf" provider="heartbeat" type="pgsql"/>
      </bundle>
      <bundle id="bare"><podman image="x"/><network/><storage/></bundle>
      <bundle id="unreachable"><podman image="x"/><primitive id="inner" class="lsb" type="x"/></bundle>
      <group id="vms">
        <primitive id="vm1" class="lsb" type="vm"><meta_attributes id="m1"><nvpair id="m1n" name="remote-node" value="g1"/><nvpair id="m1p" name="priority" value="1"/></meta_attributes></primitive>
      </group>
      <group id="odd">
        <instance_attributes id="odd-i"><nvpair id="odd-a" name="a" value="b"/></instance_attributes>
        <primitive id="vm2" class="lsb" type="vm"><meta_attributes id="m2"><nvpair id="m2n" name="remote-node" value="g2"/></meta_attributes></primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="l1" rsc="db" node="r1" score="5"/>
      <rsc_location id="l2" rsc="pg" node="db-0" score="5"/>
    </constraints>
  </configuration>
</cib>
