namespace Payments.Simulation;

/// <summary>Lists the payment methods of <see cref="SimulatedProvider"/>. It declines any other value.</summary>
public static class TestCards
{
    public const string Good = "good";
    public const string OtherGood = "other-good";
    public const string Declined = "declined";

    /// <summary>The charge waits for 3-D Secure, and succeeds later.</summary>
    public const string Pending = "pending";

    /// <summary>The charge waits for 3-D Secure, and is declined later.</summary>
    public const string PendingThenDeclined = "pending-then-declined";

    /// <summary>The customer closes the 3-D Secure window, so the charge is pending until the shop cancels it.</summary>
    public const string NeverConfirmed = "never-confirmed";

    /// <summary>The charge is pending, can't be canceled, and succeeds later.</summary>
    public const string Debit = "debit";

    /// <summary>The charge is pending, can't be canceled, and is declined later.</summary>
    public const string DebitThenDeclined = "debit-then-declined";

    /// <summary>The charge is pending forever, and can't be canceled.</summary>
    public const string StuckDebit = "stuck-debit";

    /// <summary>The charge succeeds, but its first response is lost.</summary>
    public const string LostResponse = "lost-response";

    /// <summary>The provider fails without charging, and replays that error for the key.</summary>
    public const string ErrorBeforeCharge = "error-before-charge";

    /// <summary>The provider charges and then fails, and replays that error for the key.</summary>
    public const string ErrorAfterCharge = "error-after-charge";

    public static bool NeedsConfirmation(string paymentMethod) => paymentMethod is Pending or PendingThenDeclined or NeverConfirmed;

    public static bool IsDebit(string paymentMethod) => paymentMethod is Debit or DebitThenDeclined or StuckDebit;
}
