<?xml version="1.0" encoding="UTF-8"?>
<!-- An order is charged at the bank in the background, and then waits for someone to pack it. -->
<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
             xmlns:flowable="http://flowable.org/bpmn"
             targetNamespace="http://example.com/shop">
  <process id="order" isExecutable="true">
    <startEvent id="placed"/>
    <sequenceFlow id="toCharge" sourceRef="placed" targetRef="charge"/>
    <serviceTask id="charge" flowable:type="http" flowable:async="true">
      <extensionElements>
        <flowable:field name="requestMethod" stringValue="POST"/>
        <flowable:field name="requestUrl" stringValue="http://bank/charges"/>
        <flowable:field name="requestHeaders" stringValue="Content-Type: application/json"/>
        <flowable:field name="requestBody">
          <flowable:expression>{"order": "${execution.processInstanceBusinessKey}"}</flowable:expression>
        </flowable:field>
        <flowable:field name="failStatusCodes" stringValue="4XX, 5XX"/>
      </extensionElements>
    </serviceTask>
    <sequenceFlow id="toPack" sourceRef="charge" targetRef="pack"/>
    <userTask id="pack" name="Pack the order"/>
    <sequenceFlow id="toDone" sourceRef="pack" targetRef="done"/>
    <endEvent id="done"/>
  </process>
</definitions>
