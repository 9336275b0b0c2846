<?xml version="1.0"?>
<!-- celeriac pools import examples/fairscheduler.xml -->
<allocations>
  <pool name="production">
    <weight>3</weight>
    <minShare>2</minShare>
  </pool>
  <pool name="research">
    <schedulingMode>FAIR</schedulingMode>
  </pool>
</allocations>
