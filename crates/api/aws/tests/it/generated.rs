use std::path::Path;
use std::process::Command;

/// Checks that the committed code matches the generator's output. The test needs the Python test
/// environment (`SQUORUM_VENV`). It is skipped if the installed botocore version differs from the
/// one that generated the code, because the output would differ anyway.
#[test]
fn generated_code_is_up_to_date() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let Some(environment) = std::env::var_os("SQUORUM_VENV") else {
        return;
    };
    let python = Path::new(&environment).join("bin/python");
    let version = ["-c", "import botocore; print(botocore.__version__)"];
    let Ok(version) = Command::new(&python).args(version).output() else {
        return;
    };
    let version = String::from_utf8(version.stdout).unwrap();
    let committed = std::fs::read_to_string(root.join("src/sqs/generated/shapes.rs")).unwrap();
    if version.trim().is_empty() || !committed.contains(&format!("botocore {},", version.trim())) {
        eprintln!("skipping: a different version of botocore is installed");
        return;
    }
    let script = root.join("codegen/generate.py");
    let check = Command::new(python)
        .arg(script)
        .arg("--check")
        .output()
        .unwrap();
    assert!(
        check.status.success(),
        "{}",
        String::from_utf8_lossy(&check.stderr)
    );
}
