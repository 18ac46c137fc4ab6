/* Tests the Mbed TLS transport. The current directory has the certificates that `run` issues. */

#include "check.h"
#include "rig.h"

#include <psa/crypto.h>
#include <string.h>

#define HOST "broker.test"

/* From AddressSanitizer. GCC does not install its header. */
size_t __sanitizer_get_current_allocated_bytes(void);

/* Sends `size` bytes to the server, which sends them back. */
static void echo(size_t size) {
    static uint8_t request[40000], at_server[sizeof request], response[sizeof request];
    size_t sent = 0, arrived = 0, returned = 0, received = 0;
    CHECK(size <= sizeof request);
    for (size_t i = 0; i < size; i++) {
        request[i] = (uint8_t)rand();
    }
    for (int rounds = 0, count; received < size; rounds++) {
        CHECK(rounds < 1000000);
        if (sent < size) {
            CHECK((count = client_send(request + sent, size - sent)) >= 0);
            sent += (size_t)count;
        } else {
            const size_t chunk = 1 + (size_t)rand() % 3000;
            CHECK((count = client_receive(response + received, chunk < size - received ? chunk : size - received)) >=
                  0);
            received += (size_t)count;
        }
        if (arrived < size) {
            count = mbedtls_ssl_read(&rig.server.ssl, at_server + arrived, size - arrived);
            arrived += count > 0 ? (size_t)count : 0;
        } else if (returned < size) {
            count = mbedtls_ssl_write(&rig.server.ssl, at_server + returned, size - returned);
            returned += count > 0 ? (size_t)count : 0;
        }
    }
    CHECK(memcmp(request, response, size) == 0);
}

static void connect_to(const char *certificate) {
    set_up(certificate);
    CHECK_EQUAL(shake_hands(HOST), KAFKA_EDGE_OK);
}

/* Returns the result of the handshake or, since TLS 1.3 judges a client certificate after it, of the first request. */
static int first_failure(void) {
    const int result = shake_hands(HOST);
    return result == KAFKA_EDGE_OK && tls_version == 13 ? client_send("request", 7) : result;
}

/* Returns the result of a handshake with a peer that sends these bytes, and closes the connection. */
static int result_of_reply(const void *bytes, size_t size) {
    set_up("broker");
    CHECK_EQUAL(client_open(HOST), KAFKA_EDGE_PENDING);
    push(&rig.link.to_client, bytes, size);
    rig.link.failure = KAFKA_EDGE_ERROR_DISCONNECTED;
    return client_open(HOST);
}

static int result_of_alert(uint8_t alert) {
    const uint8_t record[] = {MBEDTLS_SSL_MSG_ALERT, 3, 3, 0, 2, MBEDTLS_SSL_ALERT_LEVEL_FATAL, alert};
    return result_of_reply(record, sizeof record);
}

/* Transfers */

static void transfers_span_records(void) {
    connect_to("broker");
    CHECK(strcmp(mbedtls_ssl_get_version(&rig.server.ssl), tls_version == 12 ? "TLSv1.2" : "TLSv1.3") == 0);
    CHECK(strcmp(rig.server.sni, HOST) == 0);
    echo(1), echo(16384), echo(16385), echo(40000);
    CHECK_EQUAL(rig.tls.error, 0);
}

static void slow_link_moves_one_byte_at_a_time(void) {
    set_up("broker");
    use_client_certificate("client");
    require_client_certificate(MBEDTLS_SSL_ALERT_MSG_CERT_UNKNOWN);
    rig.link.is_slow = true;
    CHECK_EQUAL(shake_hands(HOST), KAFKA_EDGE_OK);
    echo(17000);
    CHECK_EQUAL(rig.link.attempts, 1);
}

static void tickets_and_empty_records_do_not_stall_a_read(void) {
    char text[8];
    set_up("broker");
#ifdef MBEDTLS_SSL_TLS1_3_SIGNAL_NEW_SESSION_TICKETS_ENABLED
    mbedtls_ssl_conf_tls13_enable_signal_new_session_tickets(&rig.config,
                                                             MBEDTLS_SSL_TLS1_3_SIGNAL_NEW_SESSION_TICKETS_ENABLED);
#endif
    CHECK_EQUAL(shake_hands(HOST), KAFKA_EDGE_OK);
    CHECK(rig.server.tickets > 0);
    for (int i = 0; i < 3; i++) {
        CHECK_EQUAL(mbedtls_ssl_write(&rig.server.ssl, (const uint8_t *)"", 0), 0);
    }
    CHECK_EQUAL(mbedtls_ssl_write(&rig.server.ssl, (const uint8_t *)"data", 4), 4);
    CHECK_EQUAL(client_receive(text, sizeof text), 4);
    CHECK_EQUAL(client_receive(text, sizeof text), 0);
}

static void close_notify_goes_both_ways(void) {
    uint8_t byte;
    connect_to("broker");
    CHECK_EQUAL(mbedtls_ssl_close_notify(&rig.server.ssl), 0);
    CHECK_EQUAL(client_receive(&byte, 1), KAFKA_EDGE_ERROR_DISCONNECTED);
    connect_to("broker");
    rig.transport.close(rig.transport.context);
    CHECK_EQUAL(mbedtls_ssl_read(&rig.server.ssl, &byte, 1), MBEDTLS_ERR_SSL_PEER_CLOSE_NOTIFY);
}

static void damaged_record_ends_the_connection(void) {
    uint8_t byte;
    connect_to("broker");
    CHECK_EQUAL(mbedtls_ssl_write(&rig.server.ssl, (const uint8_t *)"data", 4), 4);
    rig.link.to_client.bytes[rig.link.to_client.size - 1] ^= 1;
    CHECK_EQUAL(client_receive(&byte, 1), KAFKA_EDGE_ERROR_TLS);
    CHECK_EQUAL(rig.tls.error, MBEDTLS_ERR_SSL_INVALID_MAC);
    CHECK_EQUAL(client_send("request", 7), KAFKA_EDGE_ERROR_TLS);
}

static void forged_records_end_the_connection(void) {
    static const uint8_t records[][41] = {{MBEDTLS_SSL_MSG_HANDSHAKE, 3, 3, 0, 36, MBEDTLS_SSL_HS_FINISHED, 0, 0, 32},
                                          {MBEDTLS_SSL_MSG_APPLICATION_DATA, 3, 3, 0, 16}};
    for (size_t i = 0; i < sizeof records / sizeof *records; i++) {
        uint8_t byte;
        connect_to("broker");
        push(&rig.link.to_client, records[i], 5u + records[i][4]);
        CHECK_EQUAL(client_receive(&byte, 1), KAFKA_EDGE_ERROR_TLS);
    }
}

/* The broker's certificate */

static void faulty_certificates_are_named(void) {
    static const struct {
        const char *certificate, *host;
        int code;
    } cases[] = {
        {"stranger", HOST, KAFKA_EDGE_ERROR_TLS_UNKNOWN_CA},  {"broker", "other.test", KAFKA_EDGE_ERROR_TLS_WRONG_NAME},
        {"expired", HOST, KAFKA_EDGE_ERROR_TLS_EXPIRED},      {"future", HOST, KAFKA_EDGE_ERROR_TLS_EXPIRED},
        {"weak", HOST, KAFKA_EDGE_ERROR_TLS_BAD_CERTIFICATE},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        set_up(cases[i].certificate);
        CHECK_EQUAL(shake_hands(cases[i].host), cases[i].code);
        CHECK_EQUAL(rig.tls.error, MBEDTLS_ERR_X509_CERT_VERIFY_FAILED);
        CHECK_EQUAL(client_send("request", 7), cases[i].code);
    }
}

static void addresses_are_verified_without_sni(void) {
    const int listed_as_ip = MBEDTLS_VERSION_NUMBER >= 0x03050000 ? KAFKA_EDGE_OK : KAFKA_EDGE_ERROR_TLS_WRONG_NAME;
    const struct {
        const char *host;
        int code;
    } cases[] = {{"127.0.0.1", listed_as_ip},
                 {"::1", listed_as_ip},
                 {"127.0.0.2", KAFKA_EDGE_OK},
                 {"127.0.0.3", KAFKA_EDGE_ERROR_TLS_WRONG_NAME},
                 {"::2", KAFKA_EDGE_ERROR_TLS_WRONG_NAME}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        set_up("broker");
        rig.link.is_slow = i % 2 == 1;
        CHECK_EQUAL(shake_hands(cases[i].host), cases[i].code);
        CHECK_EQUAL(strlen(rig.server.sni), 0);
    }
}

static int waive_all_faults(void *result, mbedtls_x509_crt *certificate, int depth, uint32_t *flags) {
    (void)certificate, (void)depth;
    *flags = 0;
    return *(int *)result;
}

static void callback_decides_on_all_but_the_name(void) {
    int result = 0;
    set_up("stranger");
    mbedtls_ssl_conf_verify(&rig.config, waive_all_faults, &result);
    CHECK_EQUAL(shake_hands(HOST), KAFKA_EDGE_OK);
    hang_up();
    CHECK_EQUAL(shake_hands("other.test"), KAFKA_EDGE_ERROR_TLS_WRONG_NAME);
    hang_up();
    result = MBEDTLS_ERR_X509_CERT_VERIFY_FAILED;
    CHECK_EQUAL(shake_hands(HOST), KAFKA_EDGE_ERROR_TLS_BAD_CERTIFICATE);
}

/* ESP-IDF's bundle looks for the CA only of a certificate without other faults, and returns an error if it finds none.
 */
static int judge_like_a_bundle(void *result, mbedtls_x509_crt *certificate, int depth, uint32_t *flags) {
    (void)certificate, (void)depth;
    if (*flags != MBEDTLS_X509_BADCERT_NOT_TRUSTED) {
        return 0;
    }
    if (*(int *)result == 0) {
        *flags = 0;
    }
    return *(int *)result;
}

static void causes_are_named_with_a_bundle(void) {
    static struct {
        const char *certificate, *host;
        int result, code;
    } cases[] = {
        {"broker", HOST, 0, KAFKA_EDGE_OK},
        {"broker", HOST, MBEDTLS_ERR_X509_CERT_VERIFY_FAILED, KAFKA_EDGE_ERROR_TLS_UNKNOWN_CA},
        {"broker", HOST, MBEDTLS_ERR_X509_FATAL_ERROR, KAFKA_EDGE_ERROR_TLS_UNKNOWN_CA},
        {"broker", "other.test", 0, KAFKA_EDGE_ERROR_TLS_WRONG_NAME},
        {"expired", HOST, 0, KAFKA_EDGE_ERROR_TLS_EXPIRED},
    };
    static mbedtls_x509_crt no_ca;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        set_up(cases[i].certificate);
        mbedtls_ssl_conf_ca_chain(&rig.config, &no_ca, NULL);
        mbedtls_ssl_conf_verify(&rig.config, judge_like_a_bundle, &cases[i].result);
        CHECK_EQUAL(shake_hands(cases[i].host), cases[i].code);
    }
}

/* Configs that verify nothing */

static void check_refused_before_connecting(void) {
    CHECK_EQUAL(client_open(HOST), KAFKA_EDGE_ERROR_TLS);
    CHECK_EQUAL(rig.tls.error, MBEDTLS_ERR_SSL_BAD_CONFIG);
    CHECK_EQUAL(rig.link.attempts, 0);
}

static void lax_configs_are_refused(void) {
    set_up("broker");
    mbedtls_ssl_conf_authmode(&rig.config, MBEDTLS_SSL_VERIFY_NONE);
    check_refused_before_connecting();
    set_up("broker");
    mbedtls_ssl_conf_authmode(&rig.config, MBEDTLS_SSL_VERIFY_OPTIONAL);
    check_refused_before_connecting();
    set_up("broker");
    mbedtls_ssl_conf_endpoint(&rig.config, MBEDTLS_SSL_IS_SERVER);
    check_refused_before_connecting();
    set_up("broker");
    mbedtls_ssl_conf_transport(&rig.config, MBEDTLS_SSL_TRANSPORT_DATAGRAM);
    check_refused_before_connecting();
}

static void config_without_cas_trusts_nobody(void) {
    set_up("broker");
    mbedtls_ssl_conf_ca_chain(&rig.config, NULL, NULL);
    CHECK_EQUAL(shake_hands(HOST), KAFKA_EDGE_ERROR_TLS_UNKNOWN_CA);
}

static void pre_shared_key_is_no_certificate(void) {
    static const int suites[] = {MBEDTLS_TLS_PSK_WITH_AES_128_GCM_SHA256, 0};
    static const uint8_t key[32] = {1}, name[] = "device";
    set_up("broker");
    CHECK_EQUAL(mbedtls_ssl_conf_psk(&rig.config, key, sizeof key, name, sizeof name), 0);
    CHECK_EQUAL(mbedtls_ssl_conf_psk(&rig.server.config, key, sizeof key, name, sizeof name), 0);
    if (tls_version == 12) {
        mbedtls_ssl_conf_ciphersuites(&rig.server.config, suites);
    }
#ifdef MBEDTLS_SSL_PROTO_TLS1_3
    mbedtls_ssl_conf_tls13_key_exchange_modes(&rig.server.config, MBEDTLS_SSL_TLS1_3_KEY_EXCHANGE_MODE_PSK_ALL);
#endif
    CHECK_EQUAL(shake_hands(HOST), KAFKA_EDGE_ERROR_TLS);
    CHECK_EQUAL(rig.tls.error, MBEDTLS_ERR_SSL_BAD_CONFIG);
    CHECK_EQUAL(rig.server.result, 0);
    CHECK_EQUAL(client_send("request", 7), KAFKA_EDGE_ERROR_TLS);
    CHECK_EQUAL(rig.link.to_server.size, 0);
}

static void nothing_is_sent_before_the_handshake_ends(void) {
    uint8_t byte;
    set_up("broker");
    CHECK_EQUAL(client_send("request", 7), KAFKA_EDGE_ERROR_CALL_ORDER);
    CHECK_EQUAL(client_open(HOST), KAFKA_EDGE_PENDING);
    CHECK_EQUAL(client_send("request", 7), KAFKA_EDGE_ERROR_CALL_ORDER);
    CHECK_EQUAL(client_receive(&byte, 1), KAFKA_EDGE_ERROR_CALL_ORDER);
}

/* The broker's refusals */

static void missing_client_certificate_is_named(void) {
    /* Servers differ in their alert. The last is certificate_required of TLS 1.3. */
    const uint8_t alerts[] = {MBEDTLS_SSL_ALERT_MSG_BAD_CERT, MBEDTLS_SSL_ALERT_MSG_HANDSHAKE_FAILURE, 116};
    for (size_t i = 0; i < sizeof alerts; i++) {
        set_up("broker");
        require_client_certificate(alerts[i]);
        CHECK_EQUAL(first_failure(), KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REQUIRED);
    }
}

static void refused_client_certificate_is_named(void) {
    /* Over the slow link, the server closes the connection while the client still writes its handshake. */
    for (int is_slow = 0; is_slow <= 1; is_slow++) {
        set_up("broker");
        require_client_certificate(MBEDTLS_SSL_ALERT_MSG_CERT_UNKNOWN);
        use_client_certificate("stranger");
        rig.link.is_slow = is_slow;
        CHECK_EQUAL(first_failure(), KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REFUSED);
    }
}

static void other_alerts_blame_no_certificate(void) {
    const uint8_t alerts[] = {MBEDTLS_SSL_ALERT_MSG_INTERNAL_ERROR, MBEDTLS_SSL_ALERT_MSG_HANDSHAKE_FAILURE};
    for (size_t i = 0; i < sizeof alerts; i++) {
        uint8_t byte;
        connect_to("broker");
        CHECK_EQUAL(mbedtls_ssl_send_alert_message(&rig.server.ssl, MBEDTLS_SSL_ALERT_LEVEL_FATAL, alerts[i]), 0);
        CHECK_EQUAL(client_receive(&byte, 1), KAFKA_EDGE_ERROR_TLS);
    }
    CHECK_EQUAL(result_of_alert(MBEDTLS_SSL_ALERT_MSG_BAD_CERT), KAFKA_EDGE_ERROR_TLS);
}

static void version_mismatch_is_named(void) {
    const int other = MBEDTLS_VERSION_MAJOR < 3 ? 11 : tls_version == 12 ? 13 : 12;
    set_up("broker");
    set_versions(&rig.config, tls_version, tls_version);
    set_versions(&rig.server.config, other, other);
    /* A server that only knows TLS 1.2 finds no common cipher suite in an offer of TLS 1.3. */
    CHECK_EQUAL(shake_hands(HOST), tls_version == 12 ? KAFKA_EDGE_ERROR_TLS_VERSION : KAFKA_EDGE_ERROR_TLS_ALGORITHM);
    CHECK_EQUAL(result_of_alert(MBEDTLS_SSL_ALERT_MSG_PROTOCOL_VERSION), KAFKA_EDGE_ERROR_TLS_VERSION);
}

static void cipher_mismatch_is_named(void) {
    /* The numbers are AES-128-GCM and AES-256-GCM of TLS 1.3. */
    static const int aes128[] = {MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, 0x1301, 0};
    static const int aes256[] = {MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, 0x1302, 0};
    set_up("broker");
    mbedtls_ssl_conf_ciphersuites(&rig.config, aes128);
    mbedtls_ssl_conf_ciphersuites(&rig.server.config, aes256);
    CHECK_EQUAL(shake_hands(HOST), KAFKA_EDGE_ERROR_TLS_ALGORITHM);
}

static void plaintext_port_is_named(void) {
    CHECK_EQUAL(result_of_reply("", 0), KAFKA_EDGE_ERROR_TLS_NO_HANDSHAKE);
    CHECK_EQUAL(result_of_reply("HTTP/1.1 400 Bad Request\r\n", 26), KAFKA_EDGE_ERROR_TLS_NO_HANDSHAKE);
}

/* The inner transport's failures */

static void inner_failures_pass_through(void) {
    const int codes[] = {KAFKA_EDGE_ERROR_DISCONNECTED, KAFKA_EDGE_ERROR_TIMED_OUT, MBEDTLS_ERR_SSL_WANT_READ};
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++) {
        uint8_t byte;
        set_up("broker");
        rig.link.open_result = codes[i];
        CHECK_EQUAL(client_open(HOST), codes[i]);
        connect_to("broker");
        rig.link.failure = codes[i];
        CHECK_EQUAL(client_send("request", 7), codes[i]);
        connect_to("broker");
        rig.link.failure = codes[i];
        CHECK_EQUAL(client_receive(&byte, 1), codes[i]);
    }
}

static void miscounting_inner_transport_is_a_failure(void) {
    uint8_t byte;
    connect_to("broker");
    rig.link.failure = 1000000;
    CHECK_EQUAL(client_receive(&byte, 1), KAFKA_EDGE_ERROR_UNREACHABLE);
}

static void cut_handshakes_blame_no_certificate_and_hold_no_heap(void) {
    set_up("broker");
    use_client_certificate("client");
    require_client_certificate(MBEDTLS_SSL_ALERT_MSG_CERT_UNKNOWN);
    CHECK_EQUAL(client_open(HOST), KAFKA_EDGE_PENDING);
    const size_t hello_size = rig.link.moved;
    hang_up();
    /* This also fills the caches that Mbed TLS keeps in keys and certificates. */
    CHECK_EQUAL(shake_hands(HOST), KAFKA_EDGE_OK);
    /* The sizes of signatures vary by a few bytes. */
    const size_t handshake_size = rig.link.moved - 16;
    hang_up();
    const size_t heap = __sanitizer_get_current_allocated_bytes();
    for (size_t cut = 1; cut < handshake_size; cut += 1 + (size_t)rand() % 150) {
        const int code = rand() % 4 != 0 ? KAFKA_EDGE_ERROR_DISCONNECTED : KAFKA_EDGE_ERROR_UNREACHABLE;
        const bool looks_plain = code == KAFKA_EDGE_ERROR_DISCONNECTED && cut <= hello_size;
        rig.link.cut_after = cut;
        rig.link.cut_failure = code;
        CHECK_EQUAL(first_failure(), looks_plain ? KAFKA_EDGE_ERROR_TLS_NO_HANDSHAKE : code);
        hang_up();
        CHECK_EQUAL(__sanitizer_get_current_allocated_bytes(), heap);
    }
    for (int i = 0; i < 10; i++) {
        CHECK_EQUAL(shake_hands(HOST), KAFKA_EDGE_OK);
        echo(100);
        hang_up();
        CHECK_EQUAL(client_open(HOST), KAFKA_EDGE_PENDING);
        hang_up();
        CHECK_EQUAL(__sanitizer_get_current_allocated_bytes(), heap);
    }
}

/* With a client */

static uint64_t memory[32768 / sizeof(uint64_t)];

static uint64_t stopped_clock(void) {
    return 0;
}

static int init(kafka_edge **kafka, kafka_edge_transport transport) {
    return kafka_edge_init(kafka, memory, sizeof memory, "SSL://" HOST ":9093", &transport, stopped_clock);
}

static void null_arguments_are_refused(void) {
    kafka_edge *kafka;
    kafka_edge_mbedtls tls;
    set_up("broker");
    kafka_edge_transport incomplete = rig.inner;
    incomplete.close = NULL;
    CHECK_EQUAL(init(&kafka, kafka_edge_mbedtls_transport(NULL, &rig.config, &rig.inner)), KAFKA_EDGE_ERROR_NULL);
    CHECK_EQUAL(init(&kafka, kafka_edge_mbedtls_transport(&tls, NULL, &rig.inner)), KAFKA_EDGE_ERROR_NULL);
    CHECK_EQUAL(init(&kafka, kafka_edge_mbedtls_transport(&tls, &rig.config, NULL)), KAFKA_EDGE_ERROR_NULL);
    CHECK_EQUAL(init(&kafka, kafka_edge_mbedtls_transport(&tls, &rig.config, &incomplete)), KAFKA_EDGE_ERROR_NULL);
}

static void client_reports_the_cause(void) {
    kafka_edge *kafka;
    const kafka_edge_record record = {.topic = "readings"};
    int code = KAFKA_EDGE_OK;
    set_up("expired");
    start_server();
    CHECK_EQUAL(init(&kafka, rig.transport), KAFKA_EDGE_OK);
    CHECK_EQUAL(kafka_edge_start(kafka), KAFKA_EDGE_OK);
    CHECK_EQUAL(kafka_edge_produce(kafka, &record, NULL), KAFKA_EDGE_OK);
    for (int rounds = 0; rounds < 100 && code == KAFKA_EDGE_OK; rounds++) {
        CHECK_EQUAL(kafka_edge_process(kafka, NULL), KAFKA_EDGE_OK);
        run_server();
        CHECK_EQUAL(kafka_edge_get_problem(kafka, 0, &code, NULL), KAFKA_EDGE_OK);
    }
    CHECK_EQUAL(code, KAFKA_EDGE_ERROR_TLS_EXPIRED);
    CHECK_EQUAL(kafka_edge_close(kafka), KAFKA_EDGE_OK);
    CHECK(!rig.link.is_in_use);
}

#define RUN(test) (announce(#test), test())

int main(int argc, char **argv) {
#ifdef MBEDTLS_SSL_PROTO_TLS1_3
    const int highest_version = 13;
#else
    const int highest_version = 12;
#endif
    CHECK_EQUAL(argc, 2);
    srand((unsigned)atoi(argv[1]));
    CHECK_EQUAL(psa_crypto_init(), PSA_SUCCESS);
    for (tls_version = 12; tls_version <= highest_version; tls_version++) {
        printf("Mbed TLS %s with TLS 1.%d, SEED=%s\n", MBEDTLS_VERSION_STRING, tls_version - 10, argv[1]);
        RUN(transfers_span_records);
        RUN(slow_link_moves_one_byte_at_a_time);
        RUN(tickets_and_empty_records_do_not_stall_a_read);
        RUN(close_notify_goes_both_ways);
        RUN(damaged_record_ends_the_connection);
        RUN(forged_records_end_the_connection);
        RUN(faulty_certificates_are_named);
        RUN(addresses_are_verified_without_sni);
        RUN(callback_decides_on_all_but_the_name);
        RUN(causes_are_named_with_a_bundle);
        RUN(lax_configs_are_refused);
        RUN(config_without_cas_trusts_nobody);
        RUN(pre_shared_key_is_no_certificate);
        RUN(nothing_is_sent_before_the_handshake_ends);
        RUN(missing_client_certificate_is_named);
        RUN(refused_client_certificate_is_named);
        RUN(other_alerts_blame_no_certificate);
        RUN(version_mismatch_is_named);
        RUN(cipher_mismatch_is_named);
        RUN(plaintext_port_is_named);
        RUN(inner_failures_pass_through);
        RUN(miscounting_inner_transport_is_a_failure);
        RUN(cut_handshakes_blame_no_certificate_and_hold_no_heap);
        RUN(null_arguments_are_refused);
        RUN(client_reports_the_cause);
    }
    tear_down();
    return 0;
}
