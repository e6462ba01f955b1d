//! Compares `Timetable` with a model that examines every minute. The model is generated together
//! with the text of its expression, so the two share no parser.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZoneDatabase;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use super::{DAY_MS, MINUTE_MS, RunTime, Timetable, ms, runs};

/// Zones and days on which their clocks change. Samoa skipped a whole day, and the changes in Cuba
/// and Chile are at midnight.
const PLACES: &[(&str, &str)] = &[
    ("UTC", "2028-02-29"),
    ("Asia/Kathmandu", "2027-12-31"),
    ("America/New_York", "2027-03-14"),
    ("America/New_York", "2027-11-07"),
    ("Europe/Berlin", "2027-03-28"),
    ("Europe/Berlin", "2027-10-31"),
    ("Australia/Lord_Howe", "2027-04-04"),
    ("Australia/Lord_Howe", "2027-10-03"),
    ("America/Havana", "2027-03-14"),
    ("America/Santiago", "2027-04-04"),
    ("Pacific/Apia", "2011-12-30"),
];

/// The text of a field and the values that it selects.
type Values = (String, Vec<i8>);

#[derive(Debug, Clone)]
enum Days {
    OfMonth(Values),
    OfWeek(Values),
    BeforeLast(i8),
    LastWorkday,
    NearestWorkday(i8),
    Last { weekday: i8 },
    Nth { weekday: i8, week: i8 },
}

impl Days {
    fn fields(&self, months: &str) -> String {
        match self {
            Self::OfMonth((text, _)) => format!("{text} {months} ?"),
            Self::OfWeek((text, _)) => format!("? {months} {text}"),
            Self::BeforeLast(0) => format!("L {months} ?"),
            Self::BeforeLast(days) => format!("L-{days} {months} ?"),
            Self::LastWorkday => format!("LW {months} ?"),
            Self::NearestWorkday(day) => format!("{day}W {months} ?"),
            Self::Last { weekday } => format!("? {months} {weekday}L"),
            Self::Nth { weekday, week } => format!("? {months} {weekday}#{week}"),
        }
    }

    fn select(&self, date: Date) -> bool {
        let weekday_of = |day| {
            let date = jiff::civil::date(date.year(), date.month(), day);
            date.weekday().to_sunday_one_offset()
        };
        let month = || 1..=date.days_in_month();
        let workdays = || month().filter(|day| (2..=6).contains(&weekday_of(*day)));
        let every = |weekday| month().filter(move |day| weekday_of(*day) == weekday);
        let selected = match *self {
            Self::OfMonth((_, ref days)) => return days.contains(&date.day()),
            Self::OfWeek((_, ref weekdays)) => return weekdays.contains(&weekday_of(date.day())),
            Self::BeforeLast(days) => Some(date.days_in_month() - days),
            Self::LastWorkday => workdays().next_back(),
            Self::NearestWorkday(day) if day > date.days_in_month() => None,
            Self::NearestWorkday(day) => workdays().min_by_key(|other| (other - day).abs()),
            Self::Last { weekday } => every(weekday).next_back(),
            Self::Nth { weekday, week } => every(weekday).nth(week as usize - 1),
        };
        selected == Some(date.day())
    }
}

fn values(min: i8, max: i8) -> impl Strategy<Value = Values> {
    let item = (min..=max, min..=max, 1..8_usize, 0..6).prop_map(move |(from, to, step, form)| {
        let (text, from, to, step) = match form {
            0 => (format!("{from}"), from, from, 1),
            1 => (format!("{from}-{to}"), from, to, 1),
            2 => (format!("{from}-{to}/{step}"), from, to, step),
            3 => (format!("{from}/{step}"), from, max, step),
            4 => (format!("*/{step}"), min, max, step),
            _ => ("*".to_owned(), min, max, 1),
        };
        let cycle = (from..=max).chain(min..=max);
        let range = cycle.take_while(|value| *value != to).chain([to]);
        (text, range.step_by(step).collect::<Vec<i8>>())
    });
    prop::collection::vec(item, 1..3).prop_map(|items| {
        let (texts, values): (Vec<_>, Vec<_>) = items.into_iter().unzip();
        (texts.join(","), values.concat())
    })
}

fn days() -> impl Strategy<Value = Days> {
    prop_oneof![
        4 => values(1, 31).prop_map(Days::OfMonth),
        4 => values(1, 7).prop_map(Days::OfWeek),
        1 => prop_oneof![Just(0), 1..=30_i8].prop_map(Days::BeforeLast),
        1 => Just(Days::LastWorkday),
        2 => prop_oneof![1..=2_i8, 3..=27_i8, 28..=31_i8].prop_map(Days::NearestWorkday),
        1 => (1..=7_i8).prop_map(|weekday| Days::Last { weekday }),
        1 => (1..=7_i8, 1..=5_i8).prop_map(|(weekday, week)| Days::Nth { weekday, week }),
    ]
}

/// Returns the matching minutes from `from_ms` to `to_ms` that a clock in `zone` shows for the
/// first time.
fn walk(zone: &str, from_ms: u64, to_ms: u64, matches: impl Fn(DateTime) -> bool) -> Vec<RunTime> {
    let zone = TimeZoneDatabase::bundled().get(zone).expect("a zone");
    let mut latest = DateTime::MIN;
    let mut found = Vec::new();
    // The walk starts early in case `from_ms` is in a repeated hour.
    for minute in from_ms / MINUTE_MS - 120..=to_ms / MINUTE_MS {
        let at_ms = minute * MINUTE_MS;
        let instant = Timestamp::from_millisecond(at_ms.cast_signed()).expect("in range");
        let time = zone.to_datetime(instant);
        if time > latest && at_ms >= from_ms && matches(time) {
            let local_s = instant.as_second() + i64::from(zone.to_offset(instant).seconds());
            found.push(RunTime { at_ms, local_s });
        }
        latest = latest.max(time);
    }
    found
}

/// Multiplies the number of cases by 100 if `SQUORUM_LONG` is set, and uses `SQUORUM_SEED` if it is
/// set. The seed is printed with the output of a failed test.
fn config(short: u32) -> ProptestConfig {
    let seed = std::env::var("SQUORUM_SEED").map_or_else(
        |_| std::hash::BuildHasher::hash_one(&std::hash::RandomState::new(), ()),
        |seed| seed.parse().expect("a number"),
    );
    eprintln!("SQUORUM_SEED={seed}");
    ProptestConfig {
        cases: std::env::var_os("SQUORUM_LONG").map_or(short, |_| short * 100),
        failure_persistence: None,
        rng_seed: RngSeed::Fixed(seed),
        ..ProptestConfig::default()
    }
}

/// Generates a duration of up to `days` days, which is often short or a whole number of minutes.
fn duration_ms(days: u64) -> impl Strategy<Value = u64> {
    let minutes = prop_oneof![0..2 * 1_440_u64, 0..days * 1_440];
    (minutes, prop_oneof![Just(0), 0..MINUTE_MS]).prop_map(|(minutes, ms)| minutes * MINUTE_MS + ms)
}

proptest! {
    #![proptest_config(config(100))]

    #[test]
    fn cron_runs_and_skipped_runs_match_the_model(
        (minutes, hours, days, months) in (values(0, 59), values(0, 23), days(), values(1, 12)),
        (zone, change) in select(PLACES),
        (lead_ms, length_ms, max_age_ms) in (duration_ms(40), duration_ms(70), duration_ms(40)),
        late_ms in prop_oneof![3 => Just(0), 1 => duration_ms(10)],
    ) {
        let start_ms = ms(&format!("{change}T12:00Z")) - lead_ms;
        let end_ms = start_ms + 1 + length_ms;
        let expected = walk(zone, start_ms, end_ms, |time| {
            minutes.1.contains(&time.minute())
                && hours.1.contains(&time.hour())
                && months.1.contains(&time.month())
                && days.select(time.date())
        });
        let text = format!("cron({} {} {} *)", minutes.0, hours.0, days.fields(&months.0));
        let timetable = Timetable::parse(&text, zone, Some(start_ms), Some(end_ms))?;
        let actual: Vec<RunTime> = runs(&timetable, start_ms - DAY_MS).collect();
        prop_assert_eq!(&actual, &expected, "{}", text);

        if let Some(pending) = expected.first() {
            let now_ms = end_ms + late_ms;
            let kept = |(index, run): (usize, &RunTime)| {
                now_ms - run.at_ms < max_age_ms && expected.len() - index <= 1_440
            };
            let skipped = expected.iter().enumerate().position(kept).unwrap_or(expected.len() - 1);
            let wanted = (expected[skipped], skipped as u64);
            prop_assert_eq!(timetable.catch_up(*pending, now_ms, max_age_ms), wanted, "{}", text);
            if late_ms == 0 {
                let endless = Timetable::parse(&text, zone, None, None)?;
                prop_assert_eq!(endless.catch_up(*pending, now_ms, max_age_ms), wanted, "{}", text);
            }
        }
    }

    #[test]
    fn no_expression_panics(
        fields in prop::collection::vec("\\*|\\*|[0-9]|[-0-9*?/,#LWé]{1,4}", 4),
        by_weekday: bool,
        other in "(at|rate|cron)\\([-0-9T: é]{0,20}\\)",
    ) {
        let [minutes, hours, days, months] = &fields[..] else { unreachable!() };
        let (day, weekday) = if by_weekday { ("?", &**days) } else { (&**days, "?") };
        for text in [format!("cron({minutes} {hours} {day} {months} {weekday} *)"), other] {
            if let Ok(timetable) = Timetable::parse(&text, "Europe/Berlin", None, None) {
                runs(&timetable, 0).take(3).for_each(drop);
            }
        }
    }
}
