/* The reader of JSON and YAML, and the check of fields. */
#include "base/buffer.h"
#include "base/utf8.h"
#include "ctl/files/kinds.h"
#include "ctl/io/reader.h"
#include "ctl/io/reader_anchors.h"
#include "ctl/io/reader_source.h"
#include "test/lib/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#define ROCKET "\xf0\x9f\x9a\x80"
#define NBSP   "\xc2\xa0"
#define OPEN   "\xe2\x80\x9c"
#define CLOSE  "\xe2\x80\x9d"
#define BOM    "\xef\xbb\xbf"
#define MIB    ((size_t)1024 * 1024)

#define NO_VALUE " is read as a key without a value. " READER_HINT_AT_QUOTES

#define COUNT(ARRAY) (sizeof(ARRAY) / sizeof((ARRAY)[0]))

struct example {
    const char *text;
    const char *result;
};

static struct ctl ctl;
static struct reader *reader;
static struct lbstate_error error;
static struct buffer result;

static int close_reader(void **state)
{
    (void)state;
    reader_free(reader);
    reader = NULL;
    if (ctl.in != NULL) {
        fclose(ctl.in);
        ctl.in = NULL;
    }
    buffer_close(&result);
    return 0;
}

/* The reader treats a stream in memory as a pipe. */
static void open_reader(const char *text, size_t size)
{
    close_reader(NULL);
    ctl.in = size > 0 ? fmemopen((void *)(size_t)text, size, "r") : tmpfile();
    assert_non_null(ctl.in);
    assert_int_equal(reader_new(&ctl, "-", &reader, &error), LBSTATE_OK);
}

static void append_json(const json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);

    assert_non_null(text);
    buffer_printf(&result, "%s%s", result.size > 0 ? " " : "", text);
    free(text);
}

/* Returns the error without the name of the file. */
static const char *invalid(int rv)
{
    assert_int_equal(rv, LBSTATE_INVALID);
    assert_memory_equal(error.message, "standard input:", strlen("standard input:"));
    return error.message + strlen("standard input:");
}

/* Returns all documents as JSON, or the error. FIELDS may be NULL. */
static const char *read_all(const char *text, size_t size, const struct field *fields)
{
    struct reader_item item;
    int rv;

    open_reader(text, size);
    while ((rv = reader_next(reader, &item, &error)) == LBSTATE_OK && item.type != READER_END) {
        struct input input = {0};

        rv = reader_take(reader, &input, &error);
        if (rv == LBSTATE_OK && fields != NULL) {
            rv = fields_check(&input, fields, NULL, &error);
        }
        if (rv == LBSTATE_OK) {
            append_json(input.json);
        }
        input_close(&input);
        if (rv != LBSTATE_OK) {
            break;
        }
    }
    return rv == LBSTATE_OK ? buffer_string(&result) : invalid(rv);
}

static void check_examples(const struct example *examples, size_t n, const struct field *fields)
{
    for (size_t i = 0; i < n; i++) {
        assert_string_equal(read_all(examples[i].text, strlen(examples[i].text), fields),
                            examples[i].result);
    }
}

static struct reader_item next(enum reader_type type)
{
    struct reader_item item;

    assert_int_equal(reader_next(reader, &item, &error), LBSTATE_OK);
    assert_int_equal(item.type, type);
    return item;
}

static struct input take_first(const char *text)
{
    struct input input;

    open_reader(text, strlen(text));
    next(READER_MAPPING);
    assert_int_equal(reader_take(reader, &input, &error), LBSTATE_OK);
    return input;
}

static void repeat(struct buffer *text, const char *part, size_t n)
{
    while (n-- > 0) {
        buffer_append_string(text, part);
    }
}

static void append_letters(struct buffer *text, size_t n)
{
    char *to = buffer_reserve(text, n);

    assert_non_null(to);
    memset(to, 'x', n);
    text->size += n;
}

static void json_and_yaml_are_read(void **state)
{
    static const struct example examples[] = {
        {"", ""},
        {"# nothing\n", ""},
        {"---\n...\n---\n", ""},
        {"null\n", "null"},
        {"a: 80\nb: true\nc: 1.50\nd: 0x10\ne: 2001-01-01\n",
         "{\"a\":\"80\",\"b\":\"true\",\"c\":\"1.50\",\"d\":\"0x10\",\"e\":\"2001-01-01\"}"},
        {"a: null\nb: ~\nc:\nd: ''\ne: \"null\"\nnull: 1",
         "{\"a\":null,\"b\":null,\"c\":null,\"d\":\"\",\"e\":\"null\",\"null\":\"1\"}"},
        {"- a\n- [b, c]\n- {d: e}\n", "[\"a\",[\"b\",\"c\"],{\"d\":\"e\"}]"},
        {"a: |\r\n  one\r  two\n", "{\"a\":\"one\\ntwo\\n\"}"},
        {"a: \"\\u00e4\"", "{\"a\":\"\xc3\xa4\"}"},
        {"a: " OPEN "b" NBSP "c" CLOSE, "{\"a\":\"" OPEN "b" NBSP "c" CLOSE "\"}"},
        {BOM "a: 1\n" BOM "---\n---\nb: 2\n", "{\"a\":\"1\"} {\"b\":\"2\"}"},
        {"{\n\t\"a\":\t[80, -1, 1.50, 2e3, true, null, {}]\n}",
         "{\"a\":[80,\"-1\",\"1.50\",\"2e3\",true,null,{}]}"},
        {"[99999999999999999999]", "[\"99999999999999999999\"]"},
        {"[\"\\ud83d\\uDE80\\/\\n\\\\\\\"\"]", "[\"" ROCKET "/\\n\\\\\\\"\"]"},
        {"### note\n[\"\\ud83d\\ude80\"] # note\n---\n{}{}\n", "[\"" ROCKET "\"] {} {}"},
        {"[\"\xc2\x85\xc2\x9b\x7f\"]", "[\"\xc2\x85\xc2\x9b\x7f\"]"},
        /* YAML that begins like JSON. */
        {"{\"a\": 1, b: 10/8,}", "{\"a\":\"1\",\"b\":\"10/8\"}"},
        {"[\"\\x41\", \"b\n c\"]", "[\"A\",\"b c\"]"},
        {"{}\n---\na: b\n", "{} {\"a\":\"b\"}"},
    };

    (void)state;
    check_examples(examples, COUNT(examples), NULL);
}

static void errors_name_line_and_cause(void **state)
{
    static const struct example examples[] = {
        {"a: !!int 1\n", "1: Tags (!) aren't supported"},
        {"a: !x [b]\n", "1: Tags (!) aren't supported"},
        {"a: !!merge b\n", "1: Tags (!) aren't supported"},
        {"? [a]\n: 1\n", "1: A key must be a text"},
        {"a: 1\rb: 2\ra: 3\r", "3: The key \"a\" is there twice"},
        {"{\"a\": 1,\r\n\"a\":\r\n2}", "2: The key \"a\" is there twice"},
        {"a: \"x\\0y\"\n", "1: Text can't contain a NUL character"},
        {"[\"\\u0000\"]", "1: Text can't contain a NUL character"},
        {"a: [b\n", "2: Invalid YAML: did not find expected ',' or ']', while parsing a flow "
                    "sequence from line 1"},
        {"a: 1\n\tb: 2\n", "2: The line is indented with a tab. YAML allows only spaces"},
        {"a:\n\tb: 2\n", "2: The line is indented with a tab. YAML allows only spaces"},
        {"a:\n- b: 2\n \tc: 3\n", "3: The line is indented with a tab. YAML allows only spaces"},
        {"a: 1\nb: K\xf6ln\n", "2: The byte 0xF6 isn't UTF-8. If the text is in Latin-1 or "
                               "Windows-1252, save it as UTF-8"},
        {"a: 1\nb: \xc3", "2: The byte 0xC3 isn't UTF-8. If the text is in Latin-1 or "
                          "Windows-1252, save it as UTF-8"},
        {"a: 1\n\x1b[0m", "2: Text can't contain the control character U+001B"},
        {"a: 1\nb: \xc2\x9b", "2: YAML can't contain the control character U+009B"},
        {"a:\n" NBSP NBSP "b: 1\n", "2: The line has a no-break space or another special space. "
                                    "Replace it with a plain space"},
        {"a:" NBSP "1\nb: 2\n",
         "2: Invalid YAML: mapping values are not allowed in this context. Line 1 has a no-break "
         "space or another special space. Replace it with a plain space"},
        {"{" OPEN "a" CLOSE ": 1}",
         "1: The line has typographic quotes. Replace them with \" or '"},
        {"a: \"\\ud83d\\ude80\"",
         "1: YAML has no surrogate pairs. Write the character itself, or \\U and eight digits"},
        {"[\"\\ud83d\"]", "1: An escape is only half of a surrogate pair"},
        {"[\"\\ud83d\\ude80\",\n\"a\"\n\"b\"]", "3: Expected a comma or ]"},
        {"{\"a\": [\n\"b", "2: The JSON ends too early. The file may be cut off"},
        {"{\"a\": 1 // one\n}", "1: JSON can't have comments"},
        {"{\"a\": \"C:\\data\"}", "1: Unknown escape. Write a backslash as \\\\"},
        {"```yaml\na: 1\n```\n", "1: The line is a fence of Markdown. Remove it"},
        {"\x1f\x8b\x08", "1: The file is compressed. Unpack it first"},
    };

    (void)state;
    check_examples(examples, COUNT(examples), NULL);
    assert_string_equal(read_all("\xff\xfe\0\0a\0\0\0", 8, NULL),
                        "1: The text is in UTF-32. Save it as UTF-8");
    assert_string_equal(read_all("\0\0\0a\0\0\0:", 8, NULL),
                        "1: The text is in UTF-32. Save it as UTF-8");
    assert_string_equal(read_all("a\0\n\0b", 5, NULL), "2: The UTF-16 text is damaged or cut off");
}

static void keys_need_a_colon(void **state)
{
    static const struct example examples[] = {
        {"c: {a: 10/8,11/8}", "1: \"11/8\"" NO_VALUE},
        {"c: {a: fd00::/64,\n 2001:db8::/64, b: 1}", "2: \"2001:db8::/64\"" NO_VALUE},
        {"c: {a:true}", "1: \"a:true\"" NO_VALUE},
        {"c: {a=true}", "1: \"a=true\"" NO_VALUE},
        {"{\"a\": 1, \"b\"}", "1: \"b\"" NO_VALUE},
        {"- {listen_port: 80,443}", "1: \"443\"" NO_VALUE},
        {"- {description: a, weight}", "1: \"weight\"" NO_VALUE},
        {"a: &x b\nc: {*x}", "2: \"b\"" NO_VALUE},
        {"c: {a:" NBSP "1}", "1: \"a:" NBSP "1\" is read as a key without a value. The line has a "
                             "no-break space or another special space. Replace it with a plain "
                             "space"},
        {"c: {a: '1,2', b: , d: ~, e: [f, g],}",
         "{\"c\":{\"a\":\"1,2\",\"b\":null,\"d\":null,\"e\":[\"f\",\"g\"]}}"},
    };

    (void)state;
    check_examples(examples, COUNT(examples), NULL);
}

static void aliases_are_expanded(void **state)
{
    static const struct example examples[] = {
        {"[&a 1, *a, &n ~, *n, &q 'null', *q, &e [], *e]",
         "[\"1\",\"1\",null,null,\"null\",\"null\",[],[]]"},
        {"a: &x [1, &y {b: 2}]\nc: &z [*x, *y]\nd: *z",
         "{\"a\":[\"1\",{\"b\":\"2\"}],\"c\":[[\"1\",{\"b\":\"2\"}],{\"b\":\"2\"}],"
         "\"d\":[[\"1\",{\"b\":\"2\"}],{\"b\":\"2\"}]}"},
        {"- &k a: 1\n- *k : 2", "[{\"a\":\"1\"},{\"a\":\"2\"}]"},
        {"[&a [&a 1, *a], *a, &a 2, *a]", "[[\"1\",\"1\"],\"1\",\"2\",\"2\"]"},
        {"- &x {a: 1, b: 1}\n- {a: 2, <<: *x}\n- {!!merge <<: *x, b: ~}",
         "[{\"a\":\"1\",\"b\":\"1\"},{\"a\":\"2\",\"b\":\"1\"},{\"b\":null,\"a\":\"1\"}]"},
        {"- &x {a: 1}\n- &y {<<: *x, b: 2}\n- <<: [{b: 3}, *y]",
         "[{\"a\":\"1\"},{\"b\":\"2\",\"a\":\"1\"},{\"b\":\"3\",\"a\":\"1\"}]"},
        {"'<<': {a: <<}", "{\"<<\":{\"a\":\"<<\"}}"},
        {"a: 1\n<<: [{}, b]", "2: << needs a mapping, such as *NAME, or a list of mappings"},
        {"<<: {}\n<<: {}", "2: The key \"<<\" is there twice"},
        {"a: &x\n  b: [*x]", "2: The alias *x is within its own value"},
        {"a: &x 1\n---\nb: *x", "3: The alias *x has no anchor before it. An anchor ends with its "
                                "document (---), so write "
                                "records that share it as one list"},
    };
    const char *skipping = "- &x\n  a: [b]\n- c: 1\n  d: *x\n";
    struct input input;

    (void)state;
    check_examples(examples, COUNT(examples), NULL);

    /* The anchor may be in a skipped item. A copy has the line of its alias. */
    open_reader(skipping, strlen(skipping));
    next(READER_LIST);
    reader_enter(reader);
    next(READER_MAPPING);
    next(READER_MAPPING);
    assert_int_equal(reader_take(reader, &input, &error), LBSTATE_OK);
    append_json(input.json);
    assert_string_equal(buffer_string(&result), "{\"c\":\"1\",\"d\":{\"a\":[\"b\"]}}");
    assert_int_equal(input_line(&input, "d.a[0]"), 4);
    input_close(&input);
}

static void append_unit(struct buffer *out, uint32_t unit, bool is_big_endian)
{
    buffer_append_char(out, (char)(is_big_endian ? unit >> 8 : unit & 0xff));
    buffer_append_char(out, (char)(is_big_endian ? unit & 0xff : unit >> 8));
}

static void append_utf16(struct buffer *out, const char *text, size_t size, bool is_big_endian)
{
    for (size_t i = 0; i < size;) {
        uint32_t c;

        i += utf8_decode(text + i, size - i, &c);
        if (c > 0xffff) {
            append_unit(out, 0xd800 + ((c - 0x10000) >> 10), is_big_endian);
        }
        append_unit(out, c > 0xffff ? 0xdc00 + (c & 0x3ff) : c, is_big_endian);
    }
}

/* A comment moves each byte of the text to the end of a chunk once. */
static void encodings_give_the_same_values(void **state)
{
    static const char *const texts[] = {"\r\n{\"a\":\r\n\"" ROCKET "\\u00e4\"}",
                                        "\r\na:\r\n " ROCKET "\xc3\xa4"};

    (void)state;
    for (size_t n = 0; n < COUNT(texts) * 6 * 22; n++) {
        size_t form = n % 6; /* UTF-8, UTF-16 LE and BE; then the same with a byte order mark. */
        struct buffer text = {0};
        struct buffer wide = {0};
        const struct buffer *file = form % 3 == 0 ? &text : &wide;
        struct input input;

        buffer_append_string(&text, form >= 3 ? BOM "#" : "#");
        append_letters(&text, SOURCE_CHUNK_SIZE / (file == &wide ? 2U : 1U) - n / 12 - 1);
        buffer_append_string(&text, texts[n / 6 % 2]);
        if (file == &wide) {
            append_utf16(&wide, text.data, text.size, form % 3 == 2);
        }
        open_reader(file->data, file->size);
        assert_int_equal(next(READER_MAPPING).line, 2);
        assert_int_equal(reader_take(reader, &input, &error), LBSTATE_OK);
        assert_string_equal(json_string_value(json_object_get(input.json, "a")), ROCKET "\xc3\xa4");
        input_close(&input);
        buffer_close(&text);
        buffer_close(&wide);
    }
}

static void items_are_entered_taken_or_skipped(void **state)
{
    static const char *const texts[] = {
        "{\"skip\": {\"a\": [[]]},\n\"list\": [\n\"x\",\n{\"b\": \"y\"}],\n\"skip\": 1}",
        "skip: {a: [[]]}\nlist:\n- x\n- b: y\nskip: 1\n",
    };

    (void)state;
    for (size_t i = 0; i < COUNT(texts); i++) {
        struct reader_item item;
        struct input input;

        open_reader(texts[i], strlen(texts[i]));
        assert_null(next(READER_MAPPING).key);
        next(READER_END);
        next(READER_END);
        assert_int_equal(reader_rewind(reader, &error), LBSTATE_OK);
        next(READER_MAPPING);
        reader_enter(reader);
        assert_string_equal(next(READER_MAPPING).key, "skip");
        item = next(READER_LIST);
        assert_string_equal(item.key, "list");
        assert_int_equal(item.line, 2);
        reader_enter(reader);
        assert_null(next(READER_SCALAR).key);
        next(READER_MAPPING);
        assert_int_equal(reader_take(reader, &input, &error), LBSTATE_OK);
        assert_int_equal(input_line(&input, "b"), 4);
        append_json(input.json);
        assert_string_equal(buffer_string(&result), "{\"b\":\"y\"}");
        input_close(&input);
        next(READER_END);
        assert_string_equal(invalid(reader_next(reader, &item, &error)),
                            "5: The key \"skip\" is there twice");
    }
}

/* Reads up to N numbered texts of a list. */
static void read_numbered(size_t n)
{
    next(READER_LIST);
    reader_enter(reader);
    for (size_t i = 0; i < n; i++) {
        struct input input;

        assert_int_equal(next(READER_SCALAR).line, i + 1);
        assert_int_equal(reader_take(reader, &input, &error), LBSTATE_OK);
        assert_int_equal(strtoul(json_string_value(input.json), NULL, 10), i);
        assert_int_equal(json_string_length(input.json), 10000);
        input_close(&input);
    }
}

static void a_large_pipe_is_read_again(void **state)
{
    struct buffer text = {0};
    struct ctl none = {0};
    struct reader *missing;

    (void)state;
    for (size_t i = 0; i < 700; i++) {
        buffer_printf(&text, "%c\"%010000zu\"\n", i == 0 ? '[' : ',', i);
    }
    buffer_append_char(&text, ']');
    open_reader(text.data, text.size);
    for (size_t n = 600; n <= 700; n += 50) {
        read_numbered(n);
        assert_int_equal(reader_rewind(reader, &error), LBSTATE_OK);
    }

    /* Only a second pass needs the temporary file. */
    assert_int_equal(setenv("TMPDIR", "/dev/null", 1), 0);
    open_reader(text.data, text.size);
    read_numbered(700);
    assert_int_equal(reader_rewind(reader, &error), LBSTATE_REFUSED);
    assert_string_equal(error.message,
                        "Can't copy standard input to a temporary file in /dev/null: Not a "
                        "directory. Set $TMPDIR to another directory, or name a file");
    assert_int_equal(unsetenv("TMPDIR"), 0);
    buffer_close(&text);

    assert_int_equal(reader_new(&none, "/dev/null/a", &missing, &error), LBSTATE_REFUSED);
    assert_string_equal(error.message, "/dev/null/a: Not a directory");
}

/* Returns NULL if the first document of TEXT can be taken, else the error. Closes TEXT. */
static const char *try_to_take(struct buffer *text)
{
    struct reader_item item;
    struct input input = {0};
    int rv;

    open_reader(text->data, text->size);
    rv = reader_next(reader, &item, &error);
    if (rv == LBSTATE_OK) {
        rv = reader_take(reader, &input, &error);
    }
    input_close(&input);
    buffer_close(text);
    return rv == LBSTATE_OK ? NULL : invalid(rv);
}

static void limits_hold(void **state)
{
    struct buffer text = {0};

    (void)state;
    for (size_t over = 0; over <= 1; over++) {
        const char *message;

        repeat(&text, "[", READER_DEPTH_MAX + over);
        repeat(&text, "]", READER_DEPTH_MAX + over);
        message = try_to_take(&text);
        assert_string_equal(message != NULL ? message : "",
                            over ? "1: Lists and mappings are nested more than 32 deep" : "");

        buffer_append_string(&text, "{\"a\":\"");
        append_letters(&text, READER_SIZE_MAX / 2 - 1);
        buffer_append_string(&text, "\",\n\"b\":\"");
        append_letters(&text, READER_SIZE_MAX / 2 - 1 + over);
        buffer_append_string(&text, "\"}");
        message = try_to_take(&text);
        assert_string_equal(message != NULL ? message : "",
                            over ? "1: A record has more than 16 MiB" : "");

        buffer_append_string(&text, "[");
        repeat(&text, "null,", READER_VALUES_MAX - 2 + over);
        buffer_append_string(&text, "null]");
        message = try_to_take(&text);
        assert_string_equal(message != NULL ? message : "",
                            over ? "1: A record has more than 1000000 values" : "");
    }
    buffer_append_string(&text, "a: 1\nb: ");
    append_letters(&text, READER_SIZE_MAX + MIB);
    assert_string_equal(try_to_take(&text), "2: A value or comment has more than 16 MiB");
}

/* Skips all documents of TEXT, which is closed. Returns the error, or "". */
static const char *try_to_skip(struct buffer *text)
{
    struct reader_item item;
    int rv;

    open_reader(text->data, text->size);
    do {
        rv = reader_next(reader, &item, &error);
    } while (rv == LBSTATE_OK && item.type != READER_END);
    buffer_close(text);
    return rv == LBSTATE_OK ? "" : invalid(rv);
}

static void aliases_have_limits(void **state)
{
    struct buffer text = {0};

    (void)state;
    /* Each line is ten times as large as the one before it. */
    buffer_append_string(&text, "- &a ");
    append_letters(&text, 1000);
    for (int name = 'a'; name < 'z'; name++) {
        buffer_printf(&text, "\n- &%c [", name + 1);
        for (int i = 0; i < 10; i++) {
            buffer_printf(&text, "*%c, ", name);
        }
        buffer_append_char(&text, ']');
    }
    assert_string_equal(
        try_to_skip(&text),
        "6: The values with anchors (&) have more than 64 MiB when their aliases are expanded");

    for (size_t over = 0; over <= 1; over++) {
        for (int document = 0; document < 2; document++) {
            buffer_append_string(&text, "---\n- &a ");
            append_letters(&text, MIB - ANCHORS_TOKEN_SIZE);
            repeat(&text, "\n- *a", READER_ALIASES_SIZE_MAX / MIB / 2);
            buffer_append_char(&text, '\n');
        }
        repeat(&text, "- *a\n", over);
        assert_string_equal(
            try_to_skip(&text),
            over ? "261: The aliases (*) of the file stand for more than 256 MiB. Split the file"
                 : "");
    }

    buffer_append_string(&text, "- &a ");
    repeat(&text, "[", READER_DEPTH_MAX - 1);
    repeat(&text, "]", READER_DEPTH_MAX - 1);
    buffer_append_string(&text, "\n- &b [*a]");
    assert_string_equal(try_to_skip(&text), "2: Lists and mappings are nested more than 32 deep");
}

static void fields_have_lines(void **state)
{
    static const struct {
        const char *field;
        size_t line;
    } cases[] = {
        {"", 2},
        {"config", 2},
        {"config.ipv4.address", 4},
        {"config.ipv4", 3},
        {"config.ipv4.address.x", 4},
        {"config.ipv6.address", 2},
        {"backends[0]", 6},
        {"backends[1].weight", 9},
        {"backends[1].state", 8},
        {"backends[2].name", 5},
        {"backends[x", 5},
        {"ports[0]", 2},
    };
    struct input input = take_first("\nconfig:\n  ipv4: a\n  ipv4.address: b\nbackends:\n"
                                    "- name: a\n  to: [[1], 2]\n- name: b\n  weight: 0\n");

    (void)state;
    json_object_clear(input.json);
    for (size_t i = 0; i < COUNT(cases); i++) {
        assert_int_equal(input_line(&input, cases[i].field), cases[i].line);
    }
    assert_string_equal(invalid(input_fail(&input, "backends[1].weight", &error, "Too %s", "low")),
                        "9: backends[1].weight: Too low");
    input_close(&input);
}

static void fields_are_checked(void **state)
{
    static const struct example load_balancers[] = {
        {"{location: [x], revision: 1, description: null, ports: null}", "{}"},
        {"{config: {a: 1, b: ~}, backends: [{weight: 7}, {}], ports: [{target_backend: [a, ~]}]}",
         "{\"config\":{\"a\":\"1\",\"b\":\"\"},\"backends\":[{\"weight\":7},{}],"
         "\"ports\":[{\"target_backend\":[\"a\",\"\"]}]}"},
        {"{\"config\": {\"a\": 1, \"b\": true, \"c\": 1.50}, \"backends\": [{\"weight\": -7}]}",
         "{\"config\":{\"a\":\"1\",\"b\":\"true\",\"c\":\"1.50\"},\"backends\":[{\"weight\":-7}]}"},
        {"[]", "1: Expected a mapping, found a list"},
        {"owner:me", "1: Expected a mapping, found \"owner:me\". A colon needs a space after it"},
        {"owner: me\nport: []", "2: port: Unknown field. Did you mean \"ports\"?"},
        {"PORTS:", "1: PORTS: Unknown field. Did you mean \"ports\"?"},
        {"ports:\n- {}\n- listen-port: 1",
         "3: ports[1].listen-port: Unknown field. Did you mean \"listen_port\"?"},
        {"ports: [{x: 1}]", "1: ports[0].x: Unknown field. The fields here are: description, "
                            "protocol, listen_port, target_backend"},
        {"description: [x]", "1: description: Expected a text, found a list"},
        {"config: [x]", "1: config: Expected a mapping of keys to texts, found a list"},
        {"config:\n  a: {b: c}", "2: config.a: Expected a text, found a mapping"},
        {"{\"config\": {\"user.a:1\": null}}",
         "1: config.user.a:1: The key has no value. " READER_HINT_AT_QUOTES},
        {"ports: {}", "1: ports: Expected a list, found a mapping"},
        {"ports:\n-", "2: ports[0]: Expected a mapping, found nothing"},
        {"ports: [{target_backend: [[]]}]",
         "1: ports[0].target_backend[0]: Expected a text, found a list"},
        {"backends: [{weight: 1.5}]",
         "1: backends[0].weight: Expected a whole number, found \"1.5\""},
        {"backends: [{weight: ''}]", "1: backends[0].weight: Expected a whole number, found \"\""},
        {"backends: [{weight: 9223372036854775808}]",
         "1: backends[0].weight: Expected a whole number, found \"9223372036854775808\""},
        {"backends: [{weight: " OPEN "1" CLOSE "}]",
         "1: backends[0].weight: Expected a whole number, found \"" OPEN "1" CLOSE
         "\". The line has typographic quotes. Replace them with \" or '"},
    };
    static const struct example forwards[] = {
        {"ports: [{snat: true}, {snat: False}, {snat: null}]",
         "{\"ports\":[{\"snat\":true},{\"snat\":false},{}]}"},
        {"{\"ports\": [{\"snat\": true}]}", "{\"ports\":[{\"snat\":true}]}"},
        {"ports: [{snat: yes}]", "1: ports[0].snat: Expected true or false, found \"yes\""},
        {"{\"ports\": [{\"snat\": 1}]}",
         "1: ports[0].snat: Expected true or false, found a number"},
    };

    (void)state;
    check_examples(load_balancers, COUNT(load_balancers),
                   file_kinds[FILE_KIND_LOAD_BALANCER].fields);
    check_examples(forwards, COUNT(forwards), file_kinds[FILE_KIND_FORWARD].fields);
}

static void unknown_fields_can_be_warnings(void **state)
{
    json_t *warnings = json_array();
    struct buffer text = {0};
    struct input input;

    (void)state;
    buffer_append_string(&text, "name: a\nconfg: {}\n");
    for (int i = 0; i < 2 * FIELD_WARNINGS_MAX; i++) {
        buffer_printf(&text, "x%d: 1\n", i);
    }
    input = take_first(buffer_string(&text));
    assert_int_equal(fields_check(&input, file_kinds[FILE_KIND_PROJECT].fields, warnings, &error),
                     LBSTATE_OK);
    append_json(input.json);
    assert_string_equal(buffer_string(&result), "{\"name\":\"a\"}");
    assert_int_equal(json_array_size(warnings), FIELD_WARNINGS_MAX + 1);
    assert_string_equal(json_string_value(json_array_get(warnings, 0)),
                        "standard input:2: confg: Unknown field. Did you mean \"config\"?");
    assert_string_equal(json_string_value(json_array_get(warnings, FIELD_WARNINGS_MAX)),
                        "standard input:1: The record has further unknown fields");
    json_decref(warnings);
    input_close(&input);
    buffer_close(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(json_and_yaml_are_read),
        cmocka_unit_test(errors_name_line_and_cause),
        cmocka_unit_test(keys_need_a_colon),
        cmocka_unit_test(aliases_are_expanded),
        cmocka_unit_test(aliases_have_limits),
        cmocka_unit_test(encodings_give_the_same_values),
        cmocka_unit_test(items_are_entered_taken_or_skipped),
        cmocka_unit_test(a_large_pipe_is_read_again),
        cmocka_unit_test(limits_hold),
        cmocka_unit_test(fields_have_lines),
        cmocka_unit_test(fields_are_checked),
        cmocka_unit_test(unknown_fields_can_be_warnings),
    };

    return cmocka_run_group_tests(tests, NULL, close_reader);
}
