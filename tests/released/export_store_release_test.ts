/** Tests `admin export --store` on the releases that `export_store_test.ts` leaves out. */
import { storesOf } from "./released_data.ts";
import { testReleasedStore } from "./exported_store.ts";

storesOf("release").forEach(testReleasedStore);
