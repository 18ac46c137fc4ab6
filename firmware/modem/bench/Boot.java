import java.io.IOException;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/** Connects a device to the modem, from its start until the moment of its reset. */
final class Boot {
    /** The kinds of moments for a reset. A random time would rarely hit the short ones. */
    enum Moment {
        /** A random time after the start. */
        TIME(400),
        /** The write of a word to flash, which is left torn. */
        WRITE(160),
        /** The erase of a page, which is left torn. */
        ERASE(1),
        /** A byte in the middle of an AT command. */
        COMMAND(900),
        /** The prompt of AT+QSSLSEND, or a byte of its payload. */
        PAYLOAD(600),
        /** A byte in the middle of the modem's output. */
        RESPONSE(1200),
        /** The time while the modem opens or closes a socket, or changes its context. */
        BUSY(4),
        /** The time between a request and its response. */
        FLIGHT(8),
        /** The write of a word after a command has been handled, or else the end of the second complete wake. */
        CONFIRM(40),
        /** The end of the second complete wake. */
        CALM(1);

        /** The reset comes at one of this number of first occasions. */
        final int occasions;

        Moment(int occasions) {
            this.occasions = occasions;
        }
    }

    private static final int PATIENCE_MS = 90_000;

    final Moment moment;

    private final Modem modem;
    private final Ledger ledger;
    private int occasionsLeft;

    Boot(Moment moment, Random random, Modem modem, Ledger ledger) {
        this.moment = moment;
        this.modem = modem;
        this.ledger = ledger;
        occasionsLeft = 1 + random.nextInt(moment.occasions);
    }

    /** Returns the trap that the device needs for the moment, or null. */
    Device.Trap trap() {
        return switch (moment) {
            case WRITE -> new Device.Trap("write", occasionsLeft);
            case CONFIRM -> new Device.Trap("confirm", occasionsLeft);
            case ERASE -> new Device.Trap("erase", occasionsLeft);
            default -> null;
        };
    }

    /** Returns when the device has to be reset. */
    void run(Device device) throws IOException {
        long start = Trial.now();
        int wakes = ledger.wakes;
        while (device.stall == null) {
            Trial.require(Trial.now() - start < PATIENCE_MS, "the device does not reach the moment %s", moment);
            Trial.require(device.process.isAlive(), "the device has ended by itself");
            if (carryInput(device) || carryOutput(device)) {
                return;
            }
            device.watchTrap();
            ledger.add(device.readLog());
            if ((moment == Moment.TIME && Trial.now() - start >= occasionsLeft)
                    || ((moment == Moment.CONFIRM || moment == Moment.CALM) && ledger.wakes >= wakes + 2)) {
                return;
            }
            LockSupport.parkNanos(500_000);
        }
    }

    /**
     * Passes the device's bytes to the modem. The bytes after the moment are dropped. The device waits for a response after
     * sending, so the result is the same as if it had been reset at that byte.
     */
    private boolean carryInput(Device device) throws IOException {
        for (byte symbol : device.receive()) {
            boolean wasBusy = modem.isBusy(), wasInPayload = modem.isInPayload();
            modem.accept(symbol);
            boolean isOccasion = switch (moment) {
                case COMMAND -> modem.isInCommand();
                case PAYLOAD -> modem.isInPayload();
                case BUSY -> modem.isBusy() && !wasBusy;
                case FLIGHT -> wasInPayload && !modem.isInPayload();
                default -> false;
            };
            if (isOccasion && --occasionsLeft == 0) {
                return true;
            }
        }
        return false;
    }

    /** Passes the modem's bytes to the device. The bytes after the moment reach the device after its reset. */
    private boolean carryOutput(Device device) throws IOException {
        modem.poll();
        int size = modem.output.size();
        boolean isDue = moment == Moment.RESPONSE && size >= occasionsLeft;
        if (moment == Moment.RESPONSE) {
            size = isDue ? occasionsLeft - 1 : size;
            occasionsLeft -= size;
        }
        device.send(modem.output, size);
        return isDue;
    }
}
