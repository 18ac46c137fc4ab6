import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Resets a device again and again, until it has delivered its readings and handled its commands, and checks the result.
 *
 * <p>The arguments are qemu or host, the program, the CA's certificate, the broker's PLAINTEXT address, the port of its
 * SASL_SSL listener, and the seed.
 */
final class Trial {
    private static final int READINGS = 300, LEAST_RESETS = 80, LEAST_OF_A_KIND = 5;

    private final String name;
    private final Path program;
    private final QemuDevice.Image image;
    private final Flash flash;
    private final Modem modem;
    private final Topics topics;
    private final Random random;
    private final Ledger ledger = new Ledger();
    /** The number of resets for each state in which they have left the flash and the modem. */
    private final Map<String, Integer> aftermaths = new TreeMap<>();

    private int resets;

    public static void main(String[] arguments) throws Exception {
        var trial = new Trial(arguments);
        try {
            trial.run();
        } catch (Exception | AssertionError e) {
            var lines = trial.ledger.lines;
            lines.subList(Math.max(0, lines.size() - 60), lines.size()).forEach(trial::print);
            e.printStackTrace();
            System.exit(1);
        }
    }

    private Trial(String[] arguments) throws Exception {
        name = arguments[0];
        program = Path.of(arguments[1]);
        image = name.equals("qemu") ? new QemuDevice.Image(program) : null;
        flash = Flash.erased(Path.of(name + ".flash"));
        random = new Random(Long.parseLong(arguments[5]) ^ name.hashCode());
        var network = Link.Network.trusting(Path.of(arguments[2]), Integer.parseInt(arguments[4]));
        modem = new Modem(network, new Random(random.nextLong()));
        topics = Topics.create(arguments[3], name);
    }

    private void run() throws Exception {
        long start = now();
        try (var commander = new Commander(topics)) {
            resetUntilDone(commander);
        }
        modem.isFaulty = false;
        var commands = topics.read(topics.commands());
        // The first boot handles the remaining commands, and the second one must repeat none.
        boot(Boot.Moment.CALM);
        boot(Boot.Moment.CALM);

        print(ledger.checkReadings(topics.read(topics.readings()), name, READINGS));
        print(ledger.checkCommands(commands));
        checkFaults();
        if (image != null) {
            print("the stack has used %d of %d bytes".formatted(image.usedStack, image.stackSize()));
            require(image.usedStack > 0 && image.usedStack < image.stackSize(), "the stack's paint is implausible");
        }
        print("passed in %d s".formatted((now() - start) / 1000));
    }

    private void resetUntilDone(Commander commander) throws Exception {
        modem.isFaulty = true;
        var deck = new ArrayList<Boot.Moment>();
        long progressAt = now();
        while (ledger.delivered < READINGS || commander.progress() < 1) {
            if (deck.isEmpty()) {
                deck.addAll(EnumSet.range(Boot.Moment.TIME, Boot.Moment.FLIGHT));
                Collections.shuffle(deck, random);
            }
            boolean hasNews = commander.progress() < 1 && commander.progress() * READINGS <= ledger.delivered;
            if (hasNews) {
                commander.takeStep();
            }
            int wakes = ledger.wakes;
            boot(hasNews && random.nextInt(3) > 0 ? Boot.Moment.CONFIRM : deck.remove(0));
            resets++;
            progressAt = ledger.wakes > wakes ? now() : progressAt;
            require(now() - progressAt < 120_000, "the device has completed no wake for two minutes");
        }
    }

    private void boot(Boot.Moment moment) throws IOException, InterruptedException {
        var boot = new Boot(moment, random, modem, ledger);
        var device = image != null
                ? new QemuDevice(image, flash.file(), boot.trap())
                : new HostDevice(program, flash.file(), boot.trap(), Map.of());
        try {
            boot.run(device);
            device.reset();
        } finally {
            device.kill();
            ledger.add(device.readLog());
        }
        boolean isErasing = moment == Boot.Moment.ERASE, isWriting = device.stall != null && !isErasing;
        if (isWriting) {
            flash.tearWord(device.stall.offset(), device.stall.word(), random);
        } else if (isErasing) {
            flash.tearPage(device.stall.offset(), random);
        }
        count("torn word", isWriting);
        count("torn page", isErasing);
        count("torn confirmation", isWriting && ledger.isConfirming());
        count("half a command", modem.isInCommand());
        count("half a payload", modem.isInPayload());
        count("unsent output", !modem.output.isEmpty());
        count("busy modem", modem.isBusy());
        count("open socket", modem.isConnected());
    }

    private void count(String aftermath, boolean hasHappened) {
        aftermaths.merge(aftermath, hasHappened ? 1 : 0, Integer::sum);
    }

    private void checkFaults() {
        print("%d resets have left %s".formatted(resets, aftermaths));
        print("the modem has opened %d TLS connections, and failed with %s".formatted(modem.connections, modem.faults));
        require(resets >= LEAST_RESETS, "there were fewer than %d resets", LEAST_RESETS);
        require(Collections.min(aftermaths.values()) >= LEAST_OF_A_KIND, "a kind of reset was too rare");
        require(modem.faults.keySet().containsAll(List.of(Modem.Fault.values())), "a fault of the modem is missing");
    }

    private void print(String line) {
        System.out.println(name + ": " + line);
    }

    static long now() {
        return System.nanoTime() / 1_000_000;
    }

    static void require(boolean condition, String failure, Object... arguments) {
        if (!condition) {
            throw new AssertionError(failure.formatted(arguments));
        }
    }
}
