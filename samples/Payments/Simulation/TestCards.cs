namespace Payments.Simulation;

/// <summary>Lists the payment methods of <see cref="SimulatedProvider"/>. It declines any other value.</summary>
public static class TestCards
{
    public const string Good = "good";
    public const string OtherGood = "other-good";
    public const string Declined = "declined";

    /// <summary>The charge is pending, and succeeds later.</summary>
    public const string Pending = "pending";

    /// <summary>The charge is pending, and is declined later.</summary>
    public const string PendingThenDeclined = "pending-then-declined";

    /// <summary>The charge succeeds, but its first response is lost.</summary>
    public const string LostResponse = "lost-response";

    /// <summary>The provider fails without charging, and replays that error for the key.</summary>
    public const string ErrorBeforeCharge = "error-before-charge";

    /// <summary>The provider charges and then fails, and replays that error for the key.</summary>
    public const string ErrorAfterCharge = "error-after-charge";
}
