//! Kafka's own admin client configures the device of the example `settings`.

use super::clients::{built, limited};
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

#[test]
#[ignore = "needs Kafka's classes: tools/conformance/broker"]
fn the_admin_client_configures_the_device() {
    let longest = format!("location={0} topic={0} unit={0}", "x".repeat(32));
    let cellar = "location=cellar topic=(readings) unit=(celsius)";
    let steps = [
        (&*format!("set BROKER {longest}"), "ok", &*longest),
        ("set BROKER location=cellar", "ok", cellar),
        ("validate BROKER unit=kelvin", "ok", cellar),
        ("set BROKER unit=kelvin colour=red", "a setting is unknown", cellar),
        (&format!("set BROKER {longest}x"), "a value is null or too long", cellar),
        ("set TOPIC unit=kelvin", "the only resource is broker 1", cellar),
    ];
    // Later clients have no AlterConfigs.
    let classpath =
        Command::new("tools/scripts/cluster").args(["classpath", "3.9.2"]).output().unwrap();
    let classpath = String::from_utf8(classpath.stdout).unwrap();

    let mut device =
        Command::new(built("examples/settings")).arg("0").stdout(Stdio::piped()).spawn().unwrap();
    let line = BufReader::new(device.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    let output = limited("java")
        .args(["-XX:TieredStopAtLevel=1", "-cp", classpath.trim(), "tests/broker/Configure.java"])
        .arg(line.replace("listening on port ", "127.0.0.1:"))
        .args(steps.map(|(step, ..)| step))
        .output();
    device.kill().unwrap();
    device.wait().unwrap();

    let output = output.unwrap();
    let expected = steps.map(|(_, result, settings)| format!("{result}: {settings}\n")).concat();
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        format!("device\n{expected}"),
        "{output:?}"
    );
}
