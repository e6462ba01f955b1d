"""Terraform's AWS provider, configured to reach the shared node."""

import os
import shutil
import subprocess

import pytest

from squorum_tests.programs import clients

PLUGINS = os.environ.get("SQUORUM_TERRAFORM_PLUGINS", "")


@pytest.fixture
def init_terraform(node, tmp_path):
    """Initializes a configuration, and returns a function that runs commands on it."""
    if not (PLUGINS and shutil.which("terraform")):
        pytest.skip("needs terraform and SQUORUM_TERRAFORM_PLUGINS")

    def init(configuration: str, **variables: str):
        (tmp_path / "main.tf").write_text(configuration)
        environment = clients.environment(
            node.endpoint,
            CHECKPOINT_DISABLE="1",
            TF_CLI_CONFIG_FILE=os.devnull,
            TF_VAR_endpoint=node.endpoint,
            **{f"TF_VAR_{name}": value for name, value in variables.items()},
        )

        def terraform(*arguments: str, expected: int = 0) -> None:
            command = ["terraform", *arguments, "-no-color", "-input=false"]
            done = subprocess.run(
                command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=600
            )
            assert done.returncode == expected, f"{arguments}: {done.stdout}{done.stderr}"

        terraform("init", f"-plugin-dir={PLUGINS}")
        return terraform

    return init
