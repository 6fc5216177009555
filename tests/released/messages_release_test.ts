/** Tests the messages of the releases that `messages_long_test.ts` leaves out. */
import { testMessages } from "./message_checks.ts";

testMessages("release");
