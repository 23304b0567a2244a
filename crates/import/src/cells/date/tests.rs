//! Times as real programs print them.

use super::*;

fn shown(text: &str, order: DateOrder) -> Result<Option<String>, String> {
    Ok(read(text, order)?.map(|written| written.time.strftime("%FT%T").to_string()))
}

#[test]
fn times_are_read_as_programs_write_them() {
    for text in [
        "2024-03-01T08:15:00Z",
        "2024-03-01 08:15:00.9+00",
        "2024-03-01 13:45:00+05:30",
        "2024-03-01 09:15:00 +0100",
        "2024-03-01T09:15:00 +01:00",
        "2024-03-01 08:15",
        "2024-03-01 08:15:00.000000",
        "2024-03-01 08:15:00.0000000 +00:00",
        "2024-03-01 08:15:00.000 Z",
        "2024-03-01 08:15:00 UTC",
        "2024-03-01 08:15:00UTC",
        "2024-03-01 09:15:00 CET",
        "2024-03-01 00:15:00 PST",
        "2024-03-01 09:15:00 Europe/Berlin",
        "2024-03-01T09:15:00[Europe/Berlin]",
        "2024-03-01 16:15:00 +0800 CST",
        "2024-03-01 8:15:00 AM",
        "2024/3/1 8:15",
        "1709280900",
        "1709280900.98765",
        "1709280900000.000000",
        "1709280900000000",
        "1709280900000000000",
        "20240301081500",
        "01.03.2024 08:15",
        "01.03.24 08:15",
        "1/3/2024 8:15",
        "1/3/24 8:15",
        "01/03/2024, 08:15:00",
        "1-3-2024 8:15:00 am",
        "Fri Mar 01 08:15:00 +0000 2024",
        "Fri Mar  1 09:15:00 CET 2024",
        "Fri Mar 01 09:15:00 2024 CET",
        "Fri, 01 Mar 2024 08:15:00 GMT",
        "Fri Mar 01 2024 09:15:00 GMT+0100 (Central European Standard Time)",
        "Mar  1 2024  8:15AM",
        "March 1, 2024, 8:15\u{202f}AM",
        "March 1, 2024 at 9:15:00 AM UTC+1",
        "01-MAR-24 08:15:00",
    ] {
        let time = shown(text, DateOrder::DayFirst);
        assert_eq!(time, Ok(Some("2024-03-01T08:15:00".to_owned())), "{text}");
    }
    assert_eq!(shown("3/1/2024", DateOrder::MonthFirst).unwrap().unwrap(), "2024-03-01T00:00:00");
    let summer = shown("2024-07-01 10:15 Europe/Berlin", DateOrder::DayFirst);
    assert_eq!(summer.unwrap().unwrap(), "2024-07-01T08:15:00");
}

#[test]
fn a_placeholder_is_no_time_and_no_error() {
    for text in [
        "0",
        "-1",
        "0000-00-00 00:00:00",
        "0001-01-01T00:00:00Z",
        "1753-01-01",
        "1/1/1900",
        "1970-01-01 00:00:00+00",
        "9999-12-31 23:59:59",
        "12/31/9999",
        "-infinity",
        "unknown",
    ] {
        assert_eq!(shown(text, DateOrder::MonthFirst), Ok(None), "{text}");
    }
}

#[test]
fn a_text_that_leaves_a_doubt_is_no_time() {
    for text in [
        "today",
        "45352.34",
        "45352",
        "31/02/2024",
        "03.13.2024",
        "1/3/2024 25:00",
        "1709280900.",
        "1709280900.5 s",
        "2024-3",
        "24-3-1",
        "2024-03-01 08:15:00 IST",
        "Fri, 01 Mar 2024 08:15:00 XYZ",
        "Fri Mar 01 08:15:00 CST 2024",
        "2024-03-01 08:15:00 Europe/Nowhere",
    ] {
        assert!(shown(text, DateOrder::DayFirst).is_err(), "{text}");
    }
}

#[test]
fn only_a_time_without_a_zone_may_be_hours_ahead() {
    let now = "2024-03-01T08:15:00Z".parse().unwrap();
    let is_future = |text| read(text, DateOrder::DayFirst).unwrap().unwrap().is_future(now);
    let texts = ["2024-03-01 08:20Z", "2024-03-01 09:15Z", "2024-03-01 21:15", "2024-03-02 08:15"];
    assert_eq!(texts.map(is_future), [false, true, false, true]);
}

#[test]
fn the_whole_column_decides_the_order_of_its_dates() {
    let order = |dates: &[&str]| {
        let mut evidence = Evidence::default();
        (2..).zip(dates).for_each(|(row, date)| evidence.add(row, date));
        evidence.order("line").map_err(|doubt| usize::from(doubt.text().contains("--dates")))
    };
    assert_eq!(order(&["03/04/2024", "13/04/2024"]), Ok(DateOrder::DayFirst));
    assert_eq!(order(&["03/04/2024", "4/13/2024 8:15"]), Ok(DateOrder::MonthFirst));
    assert_eq!(order(&["03/03/2024", "2024-03-04", "01-MAR-24"]), Ok(DateOrder::DayFirst));
    assert_eq!(order(&["03/03/2024", "03/04/2024"]), Err(1));
    assert_eq!(order(&["13/04/24"]), Err(1));
    assert_eq!(order(&["13/04/2024", "04/13/2024"]), Err(0));
}
