use squorum_types::Random;
use squorum_types::cause::truncate;

use super::pattern;

#[test]
fn codes_and_names_are_kept() {
    for text in [
        "Request failed with status code 404",
        "HTTP 520: failed",
        "HTTP/1.1 503",
        "503 Server Error: Service Unavailable",
        "upstream returned 502",
        "An error occurred (403) when calling HeadObject",
        "ORA-00001: unique constraint violated",
        "E11000 duplicate key error",
        "exit status 137",
        "the process exited with 2",
        "killed by signal 9",
        "[Errno 111] Connection refused",
        "errno=-104",
        "deadlock (SQLSTATE 40P01)",
        "OperationalError: (1062, 'Duplicate entry')",
        "Error 1213: deadlock",
        "rpc error: code = 14 desc = down",
        "HRESULT: 0x80070005",
        r#"{"statusCode":429,"error":"slow down"}"#,
        "KeyError: 'email'",
        "AttributeError: 'NoneType' object has no attribute 'id'",
        "psycopg2.errors.UniqueViolation: EC2 can't do it, and S3 won't",
    ] {
        assert_eq!(pattern(text), text);
    }
}

#[test]
fn data_is_masked() {
    for (text, expected) in [
        ("no user josé.b+x@example.com.", "no user <*>."),
        ("order 404 not found", "order <*> not found"),
        ("ORD-12541: no address", "<*>: no address"),
        ("Error: ORD-1 is late", "Error: <*> is late"),
        ("KeyError: 404", "KeyError: <*>"),
        ("invalid zip code 90210", "invalid zip code <*>"),
        ("returned 17 rows", "returned <*> rows"),
        ("user 'O'Brien' is locked", "user '<*>' is locked"),
        ("Key (name)=(alice) exists", "Key (name)=(<*>) exists"),
        ("GET https://a.example/b?c=d: timeout", "GET <*>: timeout"),
        ("open /srv/in/report.pdf: denied", "open <*>: denied"),
        ("expired Fri, 08 Jan 2027 12:00:01 GMT", "expired <*> GMT"),
        ("items 1, 2, 3 are gone", "items <*> are gone"),
        ("注文22は無効", "注文<*>は無効"),
        (
            "{\n  \"name\": \"bob\",\n  \"error\": \"order 7 failed\"\n}",
            r#"{ "name": "<*>", "error": "order <*> failed" }"#,
        ),
    ] {
        assert_eq!(pattern(text), expected);
    }
}

#[test]
fn a_traceback_is_reduced_to_its_exception() {
    let frames = "  File \"/app/a.py\", line 3, in f\n    \"x\".g()\n    ^^^\n".repeat(40);
    let python = format!("Traceback (most recent call last):\n{frames}KeyError: 'sku'\n");
    let java = "java.lang.IllegalStateException: order 5\n\tat A.b(A.java:1)\n\
        Caused by: java.io.IOException: full\n\tat C.d(C.java:2)\n\t... 3 more";
    let node = "/app/a.js:3\nthrow e;\n^\n\nTypeError: no x\n    at f (/app/a.js:3:1) {\n  \
        id: 'a'\n}\n\nNode.js v26.0.0";
    let go = "panic: index out of range [5]\n\ngoroutine 1 [running]:\nmain.f()\n\t/a.go:8 +0x1d";
    for (text, expected) in [
        (python.as_str(), "KeyError: 'sku'"),
        (truncate(&python), "KeyError: 'sku'"),
        (
            java,
            "java.lang.IllegalStateException: order <*> Caused by: java.io.IOException: full",
        ),
        (node, "TypeError: no x"),
        (go, "panic: index out of range [<*>]"),
    ] {
        assert_eq!(pattern(text), expected);
    }
}

#[test]
fn random_data_never_changes_a_pattern_and_random_text_never_panics() {
    let pieces = [
        "'", "\"", "=(", ")", "\\", "://", "é", "語", "7", ".", " ", "\n", "\n at ", "^", "code",
    ];
    let seed = std::env::var("SQUORUM_SEED").map_or(1, |it| it.parse().unwrap_or(1));
    let mut random = Random::new(seed);
    for _ in 0..2_000 {
        let [a, b] = [(); 2].map(|()| random.next_u64());
        let text = format!(
            "status 503 for {a:x}-4{b:x}, order {} of u{b}@x.org",
            a % 1000
        );
        let expected = "status 503 for <*>, order <*> of <*>";
        assert_eq!(pattern(&text), expected, "seed {seed}");
        let noise = (0..a % 600).map(|_| pieces[random.next_u64() as usize % pieces.len()]);
        pattern(&String::from_iter(noise));
    }
}
