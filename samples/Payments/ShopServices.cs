using Payments.Charging;
using Payments.Orders;

namespace Payments;

public static class ShopServices
{
    /// <summary>Adds the locks, the fence, and the services that charge an order.</summary>
    public static void AddShop(this WebApplicationBuilder builder)
    {
        #region payment-services
        builder.AddRedisLocks();
        builder.AddFence<OrdersDb>(options => options.StoreAnswers = true);
        builder.Services.AddSingleton(TimeProvider.System);
        builder.Services.AddScoped<OrderLock>();
        builder.Services.AddScoped<Checkout>();
        #endregion
    }
}
